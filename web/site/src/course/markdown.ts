/** Renders Markdown as elements. Nothing in the Markdown can run a script or restyle the page. */

import { Marked, type MarkedExtension } from "marked";
import { createElement } from "../elements.js";

/** The HTML tags that a text may use, much as on GitHub. Any other tag is shown as text. */
const ALLOWED_TAGS =
  "a|abbr|b|blockquote|br|caption|code|dd|del|details|div|dl|dt|em|figcaption|figure|h[1-6]|hr|" +
  "i|img|ins|kbd|li|mark|ol|p|pre|q|s|samp|small|span|strong|sub|summary|sup|table|tbody|td|" +
  "tfoot|th|thead|tr|tt|u|ul|var";
/** Matches a `<` that opens neither a comment nor an allowed tag. */
const FORBIDDEN_TAG_START = new RegExp(`<(?!!--|/?(?:${ALLOWED_TAGS})[\\s/>])`, "gi");
const ALLOWED_ATTRIBUTES = new Set([
  "align",
  "alt",
  "checked",
  "colspan",
  "disabled",
  "height",
  "href",
  "id",
  "lang",
  "name",
  "open",
  "rowspan",
  "src",
  "start",
  "title",
  "type",
  "width",
]);

/** Matches `$$display$$` or `$inline$` math, but not two prices in a sentence. */
const FORMULA = /^\$\$[^$]+\$\$|^\$(?!\s)[^$\n]*[^$\s]\$(?!\d)/;
const FOOTNOTE_DEFINITION = /^ *\[\^/;

/** Leaves GitHub's formulas and footnotes as they are written. Marked would find links in them. */
const keepFormulasAndFootnotes: MarkedExtension = {
  tokenizer: {
    def(source) {
      // To Marked, `undefined` means "not a link definition", and `false` "decide as usual".
      return FOOTNOTE_DEFINITION.test(source) ? undefined : false;
    },
  },
  extensions: [
    {
      name: "formula",
      level: "inline",
      start: (source) => source.indexOf("$"),
      tokenizer(source) {
        const match = FORMULA.exec(source);
        return match ? { type: "formula", raw: match[0] } : undefined;
      },
      renderer: (token) => escapeHtml(token.raw),
    },
  ],
};

const escapeForbiddenTags: MarkedExtension = {
  renderer: {
    html: (token) => token.text.replace(FORBIDDEN_TAG_START, "&lt;"),
    text(token) {
      // Marked passes the text inside <code>, <kbd> and the like through without escaping it.
      const isRawText = token.type === "text" && token.escaped;
      return isRawText ? token.text.replaceAll("<", "&lt;") : false;
    },
  },
};

const ignoreAllTags: MarkedExtension = { tokenizer: { tag: () => undefined } };

const blockParser = new Marked(escapeForbiddenTags, keepFormulasAndFootnotes);
const inlineParser = new Marked(ignoreAllTags, keepFormulasAndFootnotes);

/** Render a whole text, which may contain some HTML. */
export function renderMarkdown(markdown: string): DocumentFragment {
  return parseAndSanitize(blockParser.parse(markdown, { async: false }));
}

/** Render a title or a sentence. Anything in it that looks like HTML is shown as text. */
export function renderInline(markdown: string): DocumentFragment {
  return parseAndSanitize(inlineParser.parseInline(markdown, { async: false }));
}

/** Return a title or a sentence as plain text, without its Markdown. */
export function toPlainText(markdown: string): string {
  return renderInline(markdown).textContent ?? "";
}

function escapeHtml(text: string): string {
  return createElement("span", { textContent: text }).innerHTML;
}

/** Parse HTML, and remove every attribute that could run a script or change the page's style. */
function parseAndSanitize(html: string): DocumentFragment {
  const { content } = createElement("template", { innerHTML: html });
  for (const element of content.querySelectorAll("*")) {
    for (const name of element.getAttributeNames()) {
      if (!ALLOWED_ATTRIBUTES.has(name)) element.removeAttribute(name);
    }
    if (element instanceof HTMLAnchorElement && element.protocol === "javascript:") {
      element.removeAttribute("href");
    }
  }
  return content;
}
