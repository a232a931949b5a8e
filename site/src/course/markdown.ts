/** Markdown as elements. Nothing in it can run a script, or restyle the page. */

import { Marked, type MarkedExtension } from "marked";
import { make } from "../elements.js";

/** The HTML that a text may have, much as on GitHub. Every other tag stays text. */
const TAGS = "a abbr b blockquote br caption code dd del details div dl dt em figcaption figure h[1-6] hr i img ins kbd li mark ol p pre " +
  "q s samp small span strong sub summary sup table tbody td tfoot th thead tr tt u ul var";
const OTHER_TAG = new RegExp(`<(?!!--|/?(?:${TAGS.replaceAll(" ", "|")})[\\s/>])`, "gi");
const ATTRIBUTES = new Set("align alt checked colspan disabled height href id lang name open rowspan src start title type width".split(" "));

/** GitHub's formulas and footnotes stay as they are written; plain Markdown would find links in them. */
const FORMULA = /^\$\$[^$]+\$\$|^\$(?!\s)[^$\n]*[^$\s]\$(?!\d)/;
const asWritten: MarkedExtension = {
  tokenizer: { def: (source) => (/^ *\[\^/.test(source) ? undefined : false) },
  extensions: [{
    name: "formula",
    level: "inline",
    start: (source) => source.indexOf("$"),
    tokenizer: (source) => FORMULA.exec(source)?.map((raw) => ({ type: "formula", raw }))[0],
    renderer: ({ raw }) => make("span", { textContent: raw }).innerHTML,
  }],
};

const withHtml = new Marked({ renderer: {
  html: ({ text }) => text.replace(OTHER_TAG, "&lt;"),
  text: (token) => (token.type === "text" && token.escaped ? token.text.replaceAll("<", "&lt;") : false), // within <code> and its like
} }, asWritten);
const withoutHtml = new Marked({ tokenizer: { tag: () => undefined } }, asWritten);

function parsed(html: string): DocumentFragment {
  const { content } = make("template", { innerHTML: html });
  for (const element of content.querySelectorAll("*")) {
    for (const name of element.getAttributeNames()) if (!ATTRIBUTES.has(name)) element.removeAttribute(name);
    if (element instanceof HTMLAnchorElement && element.protocol === "javascript:") element.removeAttribute("href");
  }
  return content;
}

export const elementsOf = (markdown: string): DocumentFragment => parsed(withHtml.parse(markdown, { async: false }));

/** A title or a sentence. What looks like HTML in it stays text. */
export const inline = (markdown: string): DocumentFragment => parsed(withoutHtml.parseInline(markdown, { async: false }));
