/**
 * Finds the property names that only the player itself uses, so that the minifier can shorten them.
 * Every page and report embeds the player, so its size matters.
 *
 * The minifier renames by name, regardless of types. A name is therefore internal only if a class or interface of the
 * player declares it, and none of these applies:
 * - It belongs to data that enters or leaves the player, such as JSON from Python or a message to the site. No list of
 *   these formats is needed: such data always passes through `any`, `unknown` or a type assertion.
 * - It is also used as a property of a type from the standard library or the DOM, or of an untyped value.
 * - It occurs as a string, and so might be looked up at run time.
 */

import * as ts from "typescript/ast";
import { API, TypeFlags } from "typescript/sync";

/** Return the internal property names of the program that starts at `entryPoint`. */
export function findInternalProperties(entryPoint, configPath) {
  using compiler = new API();
  const { options } = compiler.parseConfigFile(configPath);
  const program = compiler.createProgram([entryPoint], { ...options, types: [] });
  const { checker } = program.getProject();
  const allFiles = program.getSourceFileNames().map((name) => program.getSourceFile(name));
  const sourceFiles = allFiles.filter((file) => !file.isDeclarationFile);
  const nodes = sourceFiles.flatMap((file) => [...walk(file)]);

  const externalTypes = nodes.flatMap((node) => findExternalTypes(node, checker));
  const reservedNames = collectPropertyNames(externalTypes, checker);
  for (const node of nodes) {
    if (ts.isStringLiteralLikeNode(node)) reservedNames.add(node.text);
    const use = findPropertyUse(node, checker);
    if (use && !isDeclaredByPlayer(use.property)) reservedNames.add(use.name);
  }

  const declaredNames = new Set(nodes.filter(isMemberDeclaration).map((node) => node.name.text));
  return [...declaredNames].filter((name) => !reservedNames.has(name));
}

/** Return the types that values get or lose at a node. Such values may come from the outside, or go there. */
function findExternalTypes(node, checker) {
  // `value as T`, and `value is T`
  if (ts.isAssertionExpression(node)) return [checker.getTypeAtLocation(node)];
  if (ts.isTypePredicateNode(node) && node.type) return [checker.getTypeFromTypeNode(node.type)];
  if (!ts.isExpression(node)) return [];

  const type = checker.getTypeAtLocation(node);
  if (ts.isCallExpression(node) && letsCallerChooseType(node, checker)) return [type];
  const expectedType = checker.getContextualType(node);
  if (!expectedType) return [];

  // `const data: T = JSON.parse(text)`, and `JSON.stringify(data)`
  if (isUntyped(type, checker)) return [expectedType];
  if (isUntyped(expectedType, checker)) return [type];
  // `addEventListener("message", (event: MessageEvent<T>) => …)`
  const getsUntypedArgument = listParameterTypes(expectedType, checker).some((part) => isUntyped(part, checker));
  return getsUntypedArgument ? listParameterTypes(type, checker) : [];
}

/** Return whether a type is `any` or `unknown`, or a container of these such as `any[]` or `Promise<any>`. */
function isUntyped(type, checker) {
  return [type, ...listTypeParts(type, checker)].some(({ flags }) => flags & (TypeFlags.Any | TypeFlags.Unknown));
}

/** Return the types of a function type's parameters. Any other type has none. */
function listParameterTypes(type, checker) {
  const parameters = type.getNonNullableType().getCallSignatures().flatMap((signature) => signature.getParameters());
  return parameters.map((parameter) => checker.getTypeOfSymbol(parameter));
}

/** Return whether a call goes to a function such as `unpack<T>(packed): T`, which returns any type that is asked for. */
function letsCallerChooseType(call, checker) {
  const declaration = checker.getResolvedSignature(call).declaration?.resolve();
  if (!declaration?.typeParameters) return false;
  const parameterNodes = declaration.parameters.flatMap((parameter) => [...walk(parameter)]);
  const namesInParameters = new Set(parameterNodes.filter(ts.isIdentifier).map((identifier) => identifier.text));
  return declaration.typeParameters.some(({ name }) => !namesInParameters.has(name.text));
}

/** Return the names of the player's properties in some types, and in all the types that these contain. */
function collectPropertyNames(rootTypes, checker) {
  const names = new Set();
  // The loop also visits the types that it adds to the set.
  const types = new Set(rootTypes);
  for (const type of types) {
    for (const part of listTypeParts(type, checker)) types.add(part);
    for (const property of checker.getPropertiesOfType(type).filter(isDeclaredByPlayer)) {
      names.add(property.name);
      types.add(checker.getTypeOfSymbol(property));
    }
  }
  return names;
}

/** Return the members of a union or an intersection, or the element types of an array, a tuple, a map or a record. */
function listTypeParts(type, checker) {
  if (type.isUnionType() || type.isIntersectionType()) return type.getTypes();
  if (type.isTypeReference()) return checker.getTypeArguments(type);
  return checker.getIndexInfosOfType(type).map((index) => index.valueType);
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
  const files = declarations.map((declaration) => declaration.resolve().getSourceFile());
  return files.length > 0 && files.every((file) => !file.isDeclarationFile);
}
