/**
 * Reads every user-written YAML file: jobs, schemas and `node.yaml`. See docs/reference/data-formats.md.
 *
 * A valid file is read unchanged. Otherwise its typing is repaired, and the file is accepted only if all
 * repairs that make it valid agree on its meaning.
 */

import { isDeepStrictEqual } from "node:util";
import type { Document } from "yaml";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { conform } from "./conform.ts";
import { explainIssues, MAX_ISSUES } from "./issues.ts";
import { parseYaml, YamlSyntaxError } from "./parse.ts";
import { type LocatedIssue, located } from "./problems.ts";
import { repairedTexts, withNewlines } from "./typing.ts";

/** A schema for files whose content is validated later. */
export const ANY_MAPPING = z.looseObject({}, "The file must hold a mapping of keys to values.");

/** A problem in a file. Line and column are 1-based. */
export interface YamlProblem {
	readonly line: number;
	readonly column: number;
	/** Dotted path; empty for the file as a whole. */
	readonly key: string;
	readonly message: string;
}

export interface YamlContent<T> {
	/** The schema's output, with defaults filled in. */
	readonly data: T;
	/** The schema's input: only the values written in the file. */
	readonly written: unknown;
	/** The parsed document, including comments, for rewriting the file. */
	readonly document: Document;
}

interface Rejection {
	readonly text: string;
	readonly isSyntax: boolean;
	/** The total number of problems. `issues` holds the first ones. */
	readonly count: number;
	readonly issues: readonly LocatedIssue[];
}

/**
 * Reads YAML or JSON text and checks it against a schema. An empty text is an empty mapping.
 * @param origin `file` names the text in errors, whose code is `code`
 * @throws AlthingError with one line for each problem, and the facts `file`, `problems`, and the first problem's `line`,
 *   `column` and `key`
 */
export function readYaml<T>(
	given: string,
	schema: z.ZodType<T>,
	origin: { readonly file: string; readonly code: string },
): YamlContent<T> {
	const text = withNewlines(given);
	const asWritten = attempt(text, schema);
	if ("data" in asWritten) return asWritten;
	const repaired = repairedTexts(text).map((one) => attempt(one, schema));
	const [first, ...others] = repaired.filter((one) => "data" in one);
	if (first === undefined) {
		const parsed = (repaired as Rejection[]).find(({ isSyntax }) => !isSyntax);
		throw errorOf(parsed ?? asWritten, origin);
	}
	if (others.every(({ written }) => isDeepStrictEqual(written, first.written))) return first;
	const message = "The meaning of the file depends on the width of this tab. Indent with spaces.";
	const offset = text.search(/^[^\S\n\t]*\t/m);
	throw errorOf(syntaxRejection(text, new YamlSyntaxError(message, offset)), origin);
}

function attempt<T>(text: string, schema: z.ZodType<T>): YamlContent<T> | Rejection {
	let document: Document;
	let written: unknown;
	try {
		document = parseYaml(text);
		conform(document, schema);
		written = plainValueOf(document);
	} catch (error) {
		if (error instanceof YamlSyntaxError) return syntaxRejection(text, error);
		throw error;
	}
	const { success, data, error } = schema.safeParse(written);
	if (success) return { data, written, document };
	const issues = explainIssues(schema, written, error).map((issue) => located(issue, document));
	const reported = error.issues.reduce((sum, issue) => sum + ("keys" in issue ? issue.keys.length : 1), 0);
	const count = issues.length < MAX_ISSUES ? issues.length : reported;
	return { text, isSyntax: false, count, issues };
}

function plainValueOf(document: Document): unknown {
	try {
		// parseYaml has already limited what aliases expand to.
		return document.toJS({ maxAliasCount: -1 }) ?? {};
	} catch (cause) {
		throw new YamlSyntaxError((cause as Error).message, 0);
	}
}

function syntaxRejection(text: string, { offset, message }: YamlSyntaxError): Rejection {
	return { text, isSyntax: true, count: 1, issues: [{ offset, key: "", message }] };
}

function errorOf(
	{ text, count, issues }: Rejection,
	{ file, code }: { readonly file: string; readonly code: string },
): AlthingError {
	const problems = issues
		.map(({ offset, key, message }): YamlProblem => {
			const before = text.slice(0, offset).split("\n");
			return { line: before.length, column: before.at(-1)!.length + 1, key, message };
		})
		.sort((a, b) => a.line - b.line);
	const lines = problems.map(
		({ line, column, key, message }) =>
			`${file}:${line}:${column}: ${key === "" ? "" : `${key}: `}${message}`,
	);
	if (count > problems.length) lines.push(`${file}: ${count - problems.length} more problems`);
	const { line, column, key } = problems[0]!;
	return new AlthingError(code, lines.join("\n"), { file, line, column, key, problems });
}
