/**
 * Finds the property names that only the player itself uses, so that the minifier can shorten them.
 * Every page and report embeds the player, so its size matters.
 *
 * The minifier renames by name, regardless of types. A name is therefore internal only if a class or interface of the
 * player declares it, and none of these applies:
 * - It is part of a format that the player shares with Python or with the site.
 * - It is also used as a property of a type from the standard library or the DOM, or of an untyped value.
 * - It occurs as a string, and so might be looked up at run time.
 */

import { basename, dirname } from "node:path";
import ts from "typescript";

/** The source files that declare the types of data from or to Python and the site. Add any new one here. */
const FORMAT_FILES = [
  "board.ts",
  "description.ts",
  "drawing.ts",
  "main.ts",
  "offers.ts",
  "packing.ts",
  "partitions.ts",
  "questions.ts",
  "site_messages.ts",
  "why.ts",
];

/** Return the internal property names of the program that starts at `entryPoint`. */
export function findInternalProperties(entryPoint, configPath) {
  const { config } = ts.readConfigFile(configPath, ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, dirname(configPath));
  const program = ts.createProgram([entryPoint], { ...options, types: [] });
  const checker = program.getTypeChecker();
  const declaredNames = new Set();
  const reservedNames = new Set();

  for (const file of program.getSourceFiles().filter((candidate) => !candidate.isDeclarationFile)) {
    const isFormatFile = FORMAT_FILES.includes(basename(file.fileName));
    for (const node of walk(file)) {
      if (ts.isStringLiteralLike(node)) {
        reservedNames.add(node.text);
      } else if (isMemberDeclaration(node)) {
        declaredNames.add(node.name.text);
        if (isFormatFile) reservedNames.add(node.name.text);
      } else {
        const use = findPropertyUse(node, checker);
        if (use && !isDeclaredByPlayer(use.property)) reservedNames.add(use.name);
      }
    }
  }
  return [...declaredNames].filter((name) => !reservedNames.has(name));
}

/** Yield a syntax node and all its descendants. */
function* walk(node) {
  yield node;
  const children = [];
  node.forEachChild((child) => {
    children.push(child);
  });
  for (const child of children) yield* walk(child);
}

/** Return whether a node is named by an identifier, rather than by a string, a computed key or a pattern. */
function hasPlainName(node) {
  return node.name !== undefined && ts.isIdentifier(node.name);
}

/** Return whether a node declares a named member of a class, an interface or an object type. */
function isMemberDeclaration(node) {
  if (!hasPlainName(node) || ts.isObjectLiteralExpression(node.parent)) return false;
  return ts.isClassElement(node) || ts.isTypeElement(node) || ts.isParameterPropertyDeclaration(node, node.parent);
}

/**
 * If a node reads, destructures or initializes a property, return the property's name and its symbol.
 * The symbol is undefined if the type does not declare that property. For any other node, return null.
 */
function findPropertyUse(node, checker) {
  if (ts.isPropertyAccessExpression(node)) {
    return { name: node.name.text, property: checker.getSymbolAtLocation(node.name) };
  }
  const lookUp = (type, { text: name }) => ({ name, property: type.getNonNullableType().getProperty(name) });
  if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) {
    return lookUp(checker.getTypeAtLocation(node.parent), node.propertyName ?? node.name);
  }
  if (ts.isObjectLiteralElement(node) && ts.isObjectLiteralExpression(node.parent) && hasPlainName(node)) {
    const expectedType = checker.getContextualType(node.parent);
    if (expectedType) return lookUp(expectedType, node.name);
  }
  return null;
}

function isDeclaredByPlayer(property) {
  const declarations = property?.declarations ?? [];
  return declarations.length > 0 && declarations.every((declaration) => !declaration.getSourceFile().isDeclarationFile);
}
