/**
 * Lists the members and parameters of the JavaScript, Python and R interfaces, from text, so that it needs only Node.
 * The first two come from their generated reference pages, which other checks keep current.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../..");

/** Returns entries such as `Python Node.call`, `Python connect(token)` and `R study_glm(formula at 2)`. */
export function listSdkSignatures(): string[] {
	return [...new Set([...listJavaScript(), ...listPython(), ...listR()])].sort();
}

function listJavaScript(): string[] {
	// The contents also name the types of the RPC's schemas, which are compared field by field.
	const exported = readFiles("docs/reference/javascript.md")[0]!.match(/(?<=\[`)\w+(?=`\])/g) ?? [];
	const services = readFiles("docs/reference/javascript/services.md")[0]!.split(/^## /m);
	const serviceMethods = services.flatMap((section) => {
		const [, service, methods = ""] = /^`(\w+)`.*^Methods: ([^\n]+)/ms.exec(section) ?? [];
		return Array.from(methods.matchAll(/\w+/g), ([method]) => `${service}.${method}`);
	});
	const members = readSections("docs/reference/javascript/{client,daemon}.md").flatMap(({ name, code }) => [
		name,
		...Array.from(code.matchAll(/(\w+)\??:/g), ([, field]) => `${name}(${field})`),
	]);
	return [...exported, ...serviceMethods, ...members].map((name) => `JavaScript ${name}`);
}

function listPython(): string[] {
	return readSections("docs/reference/python/*.md").flatMap(({ name, code }) => [
		`Python ${name}`,
		...describeParameters(code, /^\*/).map((parameter) => `Python ${name}(${parameter})`),
	]);
}

function listR(): string[] {
	const source = readFiles("sdk/r/R/*.R").join("\n");
	const exported = readFiles("sdk/r/NAMESPACE")[0]!.match(/(?<=^export\()[\w.]+/gm) ?? [];
	return exported.flatMap((name) => {
		const start = source.indexOf(`\n${name} <- function(`);
		if (start < 0) return [];
		return describeParameters(source.slice(start), /^\.\.\./).map((parameter) => `R ${name}(${parameter})`);
	});
}

/**
 * Names the parameters in the first parentheses of `code`, with the position of each that can be passed by position.
 * @param endsPositions matches the parameter after which all are passed by name
 */
function describeParameters(code: string, endsPositions: RegExp): string[] {
	const parameters = splitParameters(code).filter((parameter) => parameter !== "/");
	const end = parameters.findIndex((parameter) => endsPositions.test(parameter));
	return parameters.flatMap((parameter, index) => {
		const name = /^[\w.]+/.exec(parameter)?.[0];
		if (name === undefined) return [];
		return end < 0 || index < end ? [name, `${name} at ${index + 1}`] : [name];
	});
}

function splitParameters(code: string): string[] {
	const parameters = [""];
	let depth = 0;
	for (const [token] of code.matchAll(/"[^"]*"|'[^']*'|./gs)) {
		if (")]}".includes(token) && --depth === 0) break;
		if (depth === 1 && token === ",") parameters.push("");
		else if (depth > 0) parameters[parameters.length - 1] += token;
		if (token === "(" || (depth > 0 && "[{".includes(token))) depth++;
		else if (depth < 0) depth = 0;
	}
	return parameters.map((parameter) => parameter.trim());
}

/** Returns each name that heads a section of the pages, with the section's first block of code. */
function readSections(pages: string): { name: string; code: string }[] {
	return readFiles(pages).flatMap((page) =>
		Array.from(page.matchAll(/^##+ `(.+)`\n(?:\n```\w+\n([^`]*)```)?/gm), ([, name = "", code = ""]) => ({
			name,
			code,
		})),
	);
}

function readFiles(pattern: string): string[] {
	return globSync(pattern, { cwd: ROOT }).map((file) => readFileSync(join(ROOT, file), "utf8"));
}
