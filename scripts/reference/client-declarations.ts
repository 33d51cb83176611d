/**
 * Reads what entry points export, with the TSDoc of each name and member. Whatever is private, protected, static or marked
 * `@internal` is left out. This is the only file that uses the compiler's API, which TypeScript 7 still calls unstable, so an
 * upgrade of TypeScript may have to change it. The compiler reads only sources, so the result does not depend on a build.
 */

import type * as ast from 'typescript/ast';
import { SyntaxKind } from 'typescript/ast';
import * as is from 'typescript/ast/is';
import { API, type Checker, type Symbol as CompilerSymbol, SymbolFlags } from 'typescript/sync';
import { parseTsdoc, type Tsdoc } from './tsdoc.ts';

/** One overload of a function, a method or a constructor. */
export interface Signature {
  readonly code: string;
  readonly doc: Tsdoc;
}

export interface Method {
  readonly name: string;
  readonly signatures: readonly Signature[];
}

export interface Property {
  readonly name: string;
  readonly type: string;
  readonly isOptional: boolean;
  readonly doc: Tsdoc;
}

export interface Declaration {
  readonly name: string;
  readonly kind: 'class' | 'interface' | 'function' | 'alias' | 'constant';
  /** The absolute path of its source, with forward slashes. */
  readonly file: string;
  readonly doc: Tsdoc;
  /** The source of a type alias. */
  readonly code: string | undefined;
  /** The overloads of a function, or a class's constructor if that has TSDoc. */
  readonly signatures: readonly Signature[];
  readonly properties: Property[];
  readonly methods: Method[];
  /** The names of the members that another exported type declares, by the name of that type. */
  readonly inherited: Map<string, string[]>;
}

type Callable = Pick<ast.MethodDeclaration, 'typeParameters' | 'parameters' | 'type'>;

const hidingModifiers = [SyntaxKind.PrivateKeyword, SyntaxKind.ProtectedKeyword, SyntaxKind.StaticKeyword];
const signatureWidth = 100;

/** `config` is the path of a tsconfig whose files include the entry points. */
export function readDeclarations(config: string, entryPoints: readonly string[]): Declaration[] {
  const api = new API();
  try {
    const [project] = api.createSnapshot({ openProjects: [config] }).getProjects();
    if (project === undefined) throw new Error(`the compiler cannot open ${config}`);
    const { checker, program } = project;
    const exported = new Set<CompilerSymbol>();
    for (const entryPoint of entryPoints) {
      const source = program.getSourceFile(entryPoint);
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${entryPoint} is not a module of ${config}`);
      for (const symbol of checker.getExportsOfModule(module)) {
        exported.add(symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);
      }
    }
    const declarations = [...exported].map((symbol) => declarationOf(symbol, checker, exported));
    return declarations.filter(({ doc }) => !doc.isInternal);
  } finally {
    api.close();
  }
}

function declarationOf(symbol: CompilerSymbol, checker: Checker, exported: ReadonlySet<CompilerSymbol>): Declaration {
  const nodes = nodesOf(symbol);
  const [node] = nodes;
  if (node === undefined) throw new Error(`the compiler cannot resolve the export ${symbol.name}`);
  const declaration: Declaration = {
    name: symbol.name,
    kind: kindOf(node),
    file: node.getSourceFile().fileName,
    doc: docOf(is.isVariableDeclaration(node) ? node.parent.parent : node),
    code: is.isTypeAliasDeclaration(node) ? node.getText().replace(/^export /, '') : undefined,
    signatures: is.isClassDeclaration(node) ? constructorsOf(node, symbol.name) : signaturesOf(symbol.name, nodes),
    properties: [],
    methods: [],
    inherited: new Map(),
  };
  for (const member of membersOf(symbol, node, checker)) {
    const memberNodes = nodesOf(member);
    const [first] = memberNodes;
    if (first === undefined || !isPublic(first)) continue;
    const owner = member.getParent();
    const name = (first as ast.PropertyDeclaration).name.getText();
    const signatures = signaturesOf(name, memberNodes);
    if (owner !== undefined && owner !== symbol && exported.has(owner)) {
      declaration.inherited.set(owner.name, [...(declaration.inherited.get(owner.name) ?? []), name]);
    } else if (signatures.length > 0) declaration.methods.push({ name, signatures });
    else declaration.properties.push(propertyOf(member, first, checker));
  }
  return declaration;
}

function kindOf(node: ast.Node): Declaration['kind'] {
  if (is.isClassDeclaration(node)) return 'class';
  if (is.isInterfaceDeclaration(node)) return 'interface';
  if (is.isFunctionDeclaration(node)) return 'function';
  return is.isTypeAliasDeclaration(node) ? 'alias' : 'constant';
}

function nodesOf(symbol: CompilerSymbol): ast.Node[] {
  return symbol.declarations.map((handle) => handle.resolve()).filter((node) => node !== undefined);
}

/** A constant's members count only if they have TSDoc, as those of `codec` do, and the entries of a lookup table do not. */
function membersOf(symbol: CompilerSymbol, node: ast.Node, checker: Checker): readonly CompilerSymbol[] {
  if (is.isClassDeclaration(node) || is.isInterfaceDeclaration(node)) {
    return checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol));
  }
  const type = is.isVariableDeclaration(node) ? checker.getTypeOfSymbol(symbol) : undefined;
  if (type === undefined) return [];
  return checker.getPropertiesOfType(type).filter((member) => nodesOf(member)[0]?.jsDoc !== undefined);
}

/** The members of built-in types, such as an error's `stack`, do not count. An override or an iterator counts if it has TSDoc. */
function isPublic(member: ast.Node): boolean {
  const { name, modifiers } = member as ast.PropertyDeclaration;
  const isDocumentedLoop = name.getText() === '[Symbol.asyncIterator]' && member.jsDoc !== undefined;
  if (member.getSourceFile().isDeclarationFile || !(is.isIdentifier(name) || isDocumentedLoop)) return false;
  if (modifiers?.some(({ kind }) => hidingModifiers.includes(kind))) return false;
  const isPlainOverride =
    modifiers?.some(({ kind }) => kind === SyntaxKind.OverrideKeyword) && member.jsDoc === undefined;
  return !isPlainOverride && !docOf(member).isInternal;
}

/** Only the last comment counts, because a file's opening comment also precedes its first declaration. */
function docOf(node: ast.Node): Tsdoc {
  const comment = node.jsDoc?.at(-1);
  if (comment === undefined) return parseTsdoc('');
  const text = node.getSourceFile().text.slice(comment.pos, comment.end);
  return parseTsdoc(text.slice(text.indexOf('/**')));
}

function constructorsOf(node: ast.ClassDeclaration, name: string): Signature[] {
  const constructors = node.members.filter(is.isConstructorDeclaration);
  const signatures = constructors.map((member) => ({ code: signatureCode(`new ${name}`, member), doc: docOf(member) }));
  return signatures.filter(({ doc }) => doc.paragraphs.length > 0 && !doc.isInternal);
}

/** Returns nothing unless the nodes declare something to call. Callers do not see the implementation that follows overloads. */
function signaturesOf(name: string, nodes: readonly ast.Node[]): Signature[] {
  const visible = nodes.filter((node) => nodes.length === 1 || (node as ast.MethodDeclaration).body === undefined);
  return visible.flatMap((node) => {
    const callable = callableOf(node);
    return callable === undefined ? [] : [{ code: signatureCode(name, callable), doc: docOf(node) }];
  });
}

/** An optional method of an interface is a callback, which is listed among the options. */
function callableOf(node: ast.Node): Callable | undefined {
  if (is.isFunctionDeclaration(node) || is.isMethodDeclaration(node)) return node;
  if (is.isMethodSignatureDeclaration(node)) return node.postfixToken === undefined ? node : undefined;
  const initializer = is.isPropertyDeclaration(node) ? node.initializer : undefined;
  return initializer !== undefined && is.isArrowFunction(initializer) ? initializer : undefined;
}

function signatureCode(name: string, { typeParameters, parameters, type }: Callable): string {
  const generics = typeParameters === undefined ? '' : `<${typeParameters.map(textOf).join(', ')}>`;
  const result = type === undefined ? '' : `: ${textOf(type)}`;
  // A parameter of the type `undefined` exists only to refuse an argument.
  const shown = parameters
    .filter((parameter) => parameter.type?.kind !== SyntaxKind.UndefinedKeyword)
    .map(parameterCode);
  const line = `${name}${generics}(${shown.join(', ')})${result}`;
  if (line.length <= signatureWidth || shown.length === 0) return line;
  return [`${name}${generics}(`, ...shown.map((parameter) => `  ${parameter},`), `)${result}`].join('\n');
}

function parameterCode(parameter: ast.ParameterDeclaration): string {
  const { name, type, initializer } = parameter;
  if (type === undefined || initializer?.getText() !== '{}') return textOf(parameter);
  return `${textOf(name)}?: ${textOf(type)}`;
}

/** The type is shown as it is written. The compiler supplies it only for a derived member, which has no annotation. */
function propertyOf(member: CompilerSymbol, node: ast.Node, checker: Checker): Property {
  const isOptional = (member.flags & SymbolFlags.Optional) !== 0;
  const written = is.isMethodSignatureDeclaration(node) ? undefined : (node as ast.PropertyDeclaration).type;
  const computed = checker.getTypeOfSymbol(member);
  const type = written === undefined ? computed && checker.typeToString(computed) : textOf(written);
  if (type === undefined) throw new Error(`the compiler cannot resolve the type of ${member.name}`);
  const defined = type.replace(/ \| undefined$/, '').replace(/^\((\(.*)\)$/, '$1');
  return { name: member.name, type: isOptional ? defined : type, isOptional, doc: docOf(node) };
}

/** Returns the source on one line, without comments and `readonly`. */
function textOf(node: ast.Node): string {
  const code = node.getText().replace(/\/\*.*?\*\/|\breadonly /gs, '');
  const line = code.replace(/\s+/g, ' ').replace(/; }/g, ' }');
  return line.replace(/(?<=^|[(<]) ?\| |(?<=[(<]) |,? (?=\))/g, '');
}
