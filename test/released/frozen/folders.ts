/** Describes the folders named `released`, whose text and arithmetic earlier versions sign or compare. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { isFrozen, listSources, parseSource, readText, type SyntaxNode, walk } from "./syntax.ts";

/** A word beside a space. Codes, keys and domain separation labels have no spaces, but JavaScript's type tags do. */
const PROSE = /^(?!\[object ).*(?:[a-z]{2} | [a-z]{2})/is;

/** Returns a digest of each frozen folder's file names and contents, by the folder's path. Line endings do not count. */
export function digestFrozenFolders(root: string): Record<string, string> {
	const files = listSources(root, "**/released/**/*.*");
	const byFolder = Map.groupBy(files, (file) => file.replace(/(?<=\/released)\/.*/, ""));
	const digests = [...byFolder].map(([folder, paths]) => {
		const contents = paths.map((path) => [
			path.slice(folder.length),
			readFileSync(join(root, path), "utf8").replace(/\r\n?/g, "\n"),
		]);
		return [folder, createHash("sha256").update(JSON.stringify(contents)).digest("hex").slice(0, 16)];
	});
	return Object.fromEntries(digests);
}

/** Compares the folders with their pinned digests, and returns what to do about each difference. */
export function explainDifferences(pinned: Record<string, string>, found: Record<string, string>): string[] {
	return Object.keys({ ...pinned, ...found }).flatMap((folder) => {
		const entry = `"${folder}": "${found[folder]}"`;
		if (pinned[folder] === found[folder]) return [];
		if (pinned[folder] === undefined)
			return `${folder} has no digest. Add ${entry} to test/released/frozen/digests.json.`;
		if (found[folder] === undefined)
			return `${folder} is gone, but released versions depend on it. Restore it, or rename its entry in test/released/frozen/digests.json if you moved it.`;
		return `${folder} has changed. Released versions sign or compare what it produces, so an edit can split a federation. Undo the edit, and make your change outside the folder, under the next release's capability. Only if the existing code produces the same bytes as before, for example because an imported file has moved, set ${entry} in test/released/frozen/digests.json.`;
	});
}

/**
 * Finds English text in editable files that the given code uses, through any chain of top-level declarations and imports.
 * The messages of errors do not count, because they never become part of a result.
 * @param starts a file, or `FILE#NAME` for one of its declarations. Defaults to all frozen files
 * @returns one line for each text, with its file and declaration
 */
export function findBorrowedWords(root: string, starts = listSources(root, "**/released/**/*.ts")): string[] {
	const trees = new Map<string, SyntaxNode>();
	const followed = new Set<string>();
	const found = new Set<string>();

	/** Follows the declaration of a name in a file, or all declarations if the name is `*`. */
	const follow = (file: string, name: string): void => {
		if (followed.has(`${file} ${name}`)) return;
		followed.add(`${file} ${name}`);
		if (!trees.has(file)) trees.set(file, parseSource(root, file));
		for (const statement of trees.get(file)!.body) {
			if (statement.source) followImports(file, statement, name);
			else if (name === "*" || listDeclaredNames(statement).includes(name)) scan(file, name, statement);
		}
	};

	const followImports = (file: string, statement: SyntaxNode, name: string): void => {
		const { source, specifiers = [], importKind, exportKind, type } = statement;
		if (!/^\..*\.tsx?$/.test(source.value) || [importKind, exportKind].includes("type")) return;
		const target = posix.join(posix.dirname(file), source.value);
		if (type === "ExportAllDeclaration") follow(target, name);
		for (const one of specifiers) {
			const [here, there] = one.exported ? [one.exported, one.local] : [one.local, one.imported];
			if (one.importKind !== "type" && [here.name, "*"].includes(name)) follow(target, there?.name ?? "*");
		}
	};

	const scan = (file: string, name: string, statement: unknown): void =>
		walk(statement, (node) => {
			if (isOutsideResults(node)) return false;
			if (["MemberExpression", "Property"].includes(node.type) && !node.computed) {
				scan(file, name, node.object ?? node.value);
				return false;
			}
			if (node.type === "Identifier") follow(file, node.name);
			const text = readText(node) ?? "";
			if (!isFrozen(file) && PROSE.test(text)) found.add(`${file}, ${name}: "${text}"`);
			return true;
		});

	for (const start of starts) {
		const [file = "", name = "*"] = start.split("#");
		follow(file, name);
		const declared = trees.get(file)!.body.flatMap(listDeclaredNames);
		if (name !== "*" && !declared.includes(name)) throw new Error(`${file} does not declare ${name}.`);
	}
	return [...found];
}

function listDeclaredNames(statement: SyntaxNode): string[] {
	const declaration = statement.declaration ?? statement;
	const names: string[] = [];
	for (const { id } of declaration.declarations ?? [declaration])
		walk(id, (node) => {
			if (node.type === "Identifier") names.push(node.name);
			return node.type !== "TSTypeAnnotation";
		});
	return names;
}

/** Recognizes a type, a thrown error, and the description of a schema's key. */
function isOutsideResults({ type, callee }: SyntaxNode): boolean {
	if (/^(ThrowStatement|TS(TypeAnnotation|TypeParameter\w+|\w+Declaration))$/.test(type)) return true;
	return /Error$/.test(callee?.name ?? "") || callee?.property?.name === "describe";
}
