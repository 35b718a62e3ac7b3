/**
 * The one formatter of validation errors, for job files, schemas, `node.yaml` and RPC parameters. It replaces zod's
 * stock messages with what is allowed at the key. A message that a schema wrote itself is kept. Values are quoted only
 * where a keyword is expected, because other values may be secrets.
 */
import type { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { allowedText, expectedText, listedIn } from "./allowed.ts";
import { nearest } from "./nearest.ts";
import {
	type Form,
	formsOf,
	keysOf,
	keywordsOf,
	type Schema,
	schemasUnder,
	unwrapped,
} from "./schemaForms.ts";

type ZodIssue = z.core.$ZodIssue;
type Path = readonly PropertyKey[];

/** One thing that is wrong with a value. */
export interface Issue {
	readonly path: Path;
	/** A clause that follows the key, such as "must be an integer from 1 to 64". */
	readonly message: string;
	/** Whether the last key of the path is wrong, rather than its value. */
	readonly isKey?: boolean;
}

/** Limits the work and the size of an error for a value with any number of mistakes. */
export const MAX_ISSUES = 50;
const MAX_QUOTED = 80;
const STOCK_MESSAGE = /^(?:Invalid\b|Too (?:big|small):|Unrecognized key)/;
const DECIMAL_COMMA = "write numbers with a decimal point and without commas: 0.5, 1500";

/**
 * Explains why a schema rejected a value.
 * @returns at least one and at most {@link MAX_ISSUES} issues, each of them once
 */
export function explainIssues(schema: Schema, value: unknown, error: Pick<z.ZodError, "issues">): Issue[] {
	const all = explained(schema, value, error.issues);
	return [...new Map(all.map((issue) => [issueText(issue), issue])).values()].slice(0, MAX_ISSUES);
}

/** Returns the dotted path of an issue's key. It is empty for the value as a whole. */
export function keyOf({ path }: Issue): string {
	return path.map(String).join(".");
}

/**
 * Returns `key: message`.
 * @param root names the value as a whole
 */
export function issueText(issue: Issue, root = ""): string {
	const key = keyOf(issue) || root;
	return key === "" ? issue.message : `${key}: ${issue.message}`;
}

/**
 * Parses a value that did not come from a file.
 * @throws AlthingError with `code`, one line for each problem, and those lines as the fact `problems`
 */
export function checkValue<T>(
	value: unknown,
	schema: z.ZodType<T>,
	{ code, root }: { readonly code: string; readonly root: string },
): T {
	const { success, data, error } = schema.safeParse(value);
	if (success) return data;
	const problems = explainIssues(schema, value, error).map((issue) => issueText(issue, root));
	throw new AlthingError(code, problems.join("\n"), { problems });
}

/** Parses a value inside a transform with a schema that was chosen at run time, and reports its issues there. */
export function parseWithin<T>(value: unknown, schema: z.ZodType<T>, context: z.core.ParsePayload): T {
	const { success, data, error } = schema.safeParse(value);
	for (const { path, message, isKey } of success ? [] : explainIssues(schema, value, error))
		context.issues.push({ code: "custom", path: [...path], message, params: { isKey }, input: value });
	return data as T;
}

/** A key of the rejected value, with the schemas that apply to it. */
interface Position {
	readonly schemas: readonly Schema[];
	readonly value: unknown;
}

function explained(schema: Schema, value: unknown, issues: readonly ZodIssue[]): Issue[] {
	return issues.slice(0, MAX_ISSUES).flatMap((issue) => {
		const position = issue.path.reduce(descend, { schemas: [schema], value });
		return explainedAt(position, issue).map((one) => ({ ...one, path: [...issue.path, ...one.path] }));
	});
}

function descend(position: Position, step: PropertyKey): Position {
	return {
		schemas: schemasUnder(formsAt(position), typeof step === "number" ? step : String(step)),
		value: childOf(position.value, step),
	};
}

export function childOf(value: unknown, step: PropertyKey): unknown {
	const hasChild = typeof value === "object" && value !== null && Object.hasOwn(value, step);
	return hasChild ? (value as Record<PropertyKey, unknown>)[step] : undefined;
}

function formsAt({ schemas, value }: Position): Form[] {
	return schemas.flatMap((schema) => formsOf(schema, (key) => childOf(value, key)));
}

/** Returns issues whose paths are relative to the position. */
function explainedAt(position: Position, issue: ZodIssue): Issue[] {
	if (issue.code === "unrecognized_keys") {
		const known = keysOf(formsAt(position));
		return issue.keys
			.slice(0, MAX_ISSUES)
			.map((name) => ({ path: [name], message: unknownKey(name, known), isKey: true }));
	}
	if (issue.code === "invalid_key") {
		const [first] = issue.issues;
		const rule = first === undefined || isStock(first) ? mustBe(first && expectedText(first)) : first.message;
		return [{ path: [], message: `this key is not allowed (${rule})`, isKey: true }];
	}
	if (!isStock(issue))
		return [
			{ path: [], message: issue.message, isKey: issue.code === "custom" && issue.params?.isKey === true },
		];
	const intended = issue.code === "invalid_union" ? intendedOption(position, issue.errors) : undefined;
	if (intended !== undefined) return explained(intended.schema, position.value, intended.issues);
	return [{ path: [], message: wrongValue(position, issue) }];
}

function isStock({ message }: ZodIssue): boolean {
	return STOCK_MESSAGE.test(message);
}

function unknownKey(name: string, known: readonly string[]): string {
	// YAML splits `{ expression: least(a, b) }` at the comma, which leaves the key `b)`.
	if (/^[^(]*\)/.test(name))
		return `unknown key ${quoted(name)}; inside { }, a comma ends a value, so put the whole value in double quotes`;
	const allowed = known.length === 0 ? "" : `; allowed keys: ${known.join(", ")}`;
	return `unknown key ${quoted(name)}${suggestion(name, known)}${allowed}`;
}

function wrongValue(position: Position, issue: ZodIssue): string {
	const { value } = position;
	const forms = formsAt(position);
	const rule = mustBe(
		describesForm(issue, forms) ? (allowedText(forms) ?? expectedText(issue)) : expectedText(issue),
	);
	if (value === undefined) return `is missing; it ${rule}`;
	if (typeof value !== "string") return rule;
	if (forms.some(({ type }) => type === "number") && /\d,\d/.test(value)) return DECIMAL_COMMA;
	const listed = listedIn(issue)?.filter((one) => typeof one === "string");
	const keywords = listed ?? (forms.some(({ type }) => type === "string") ? [] : keywordsOf(forms));
	return keywords.length === 0
		? rule
		: `${quoted(value)} is not allowed${suggestion(value, keywords)}; it ${rule}`;
}

/** Whether the description of the forms covers the failed check. Bounds and keywords may differ between the options of a union. */
function describesForm(issue: ZodIssue, forms: readonly Form[]): boolean {
	const { code } = issue;
	if (code === "too_big" || code === "too_small")
		return new Set(forms.map(({ type }) => type)).size === forms.length;
	return code === "invalid_type" || (code === "invalid_union" && listedIn(issue) === undefined);
}

function mustBe(allowed: string | undefined): string {
	return allowed === undefined ? "must have a valid value" : `must be ${allowed}`;
}

/**
 * Picks the option of a union that the writer meant. Among those of the value's type, it is the one with the fewest
 * foreign keys and keywords, and then the one that fails deepest.
 */
function intendedOption({ schemas }: Position, errors: readonly (readonly ZodIssue[])[]) {
	const union = schemas
		.map(unwrapped)
		.find((form) => form.type === "union" && form.options.length === errors.length);
	if (union?.type !== "union") return undefined;
	return errors
		.map((issues, index) => ({ schema: union.options[index]!, issues }))
		.filter(({ issues }) => !issues.some(isOtherType))
		.sort(
			(a, b) => foreignKeys(a.issues) - foreignKeys(b.issues) || depthOf(b.issues) - depthOf(a.issues),
		)[0];
}

function isOtherType(issue: ZodIssue): boolean {
	if (issue.path.length > 0) return false;
	if (issue.code === "invalid_union") return issue.errors.every((issues) => issues.some(isOtherType));
	return issue.code === "invalid_type" || issue.code === "invalid_value";
}

function foreignKeys(issues: readonly ZodIssue[]): number {
	return issues.reduce((sum, issue) => {
		if (issue.code === "unrecognized_keys" && issue.path.length === 0) return sum + issue.keys.length;
		return (
			sum + Number(issue.code === "invalid_value" && issue.path.length === 1 && issue.values.length === 1)
		);
	}, 0);
}

function depthOf(issues: readonly ZodIssue[]): number {
	return issues.reduce((depth, { path }) => Math.max(depth, path.length), 0);
}

function quoted(text: string): string {
	return JSON.stringify(text.length > MAX_QUOTED ? `${text.slice(0, MAX_QUOTED)}...` : text);
}

function suggestion(text: string, candidates: readonly string[]): string {
	const guess = nearest(text, candidates);
	return guess === undefined ? "" : ` (did you mean ${guess}?)`;
}
