/** Describes in words the values that a schema accepts, such as "an integer from 1 to 64". */
import type { z } from "zod";
import { type Form, formsOf, listedValuesOf } from "./schemaForms.ts";

interface Bound {
	readonly value: number;
	readonly inclusive: boolean;
}

interface Range {
	readonly min?: Bound | undefined;
	readonly max?: Bound | undefined;
}

const TYPES: Readonly<Record<string, string>> = {
	string: "text",
	number: "a number",
	int: "an integer",
	boolean: "true or false",
	null: "null",
	array: "a list",
	tuple: "a list",
	object: "a mapping of keys to values",
	record: "a mapping of keys to values",
};

const FORMATS: Readonly<Record<string, string>> = {
	datetime: "an ISO 8601 time such as 2025-01-31T12:00:00Z",
	date: "a date such as 2025-01-31",
	email: "an email address",
	url: "a URL",
	base64: "Base64 text",
};

const HEX_PATTERN = /^\/\^\[0-9a-f\]\{(\d+)(?:,(\d+))?\}\$\/$/;

/** Returns a noun phrase for the values that any of the forms accepts, or undefined if they cannot be described. */
export function allowedText(forms: readonly Form[]): string | undefined {
	const listed = [...new Set(forms.flatMap(listedValuesOf))];
	const texts = new Set([valuesText(listed), ...forms.map(formText)].filter((text) => text !== undefined));
	return texts.size === 0 ? undefined : [...texts].join(", or ");
}

/** Returns a noun phrase for what one failed check expects. It is less complete than {@link allowedText}. */
export function expectedText(issue: z.core.$ZodIssue): string | undefined {
	switch (issue.code) {
		case "invalid_type":
			return TYPES[issue.expected];
		case "invalid_value":
		case "invalid_union":
			return valuesText(listedIn(issue) ?? []);
		case "too_small":
			return sized(issue.origin, { min: boundOf(issue.minimum, issue.inclusive) });
		case "too_big":
			return sized(issue.origin, { max: boundOf(issue.maximum, issue.inclusive) });
		case "not_multiple_of":
			return `a multiple of ${issue.divisor}`;
		case "invalid_format":
			return formatText(issue);
		default:
			return undefined;
	}
}

/** Returns the values that a failed enum, literal or discriminator allows. */
export function listedIn(issue: z.core.$ZodIssue): readonly unknown[] | undefined {
	if (issue.code === "invalid_value") return issue.values;
	return issue.code === "invalid_union" && "options" in issue ? issue.options : undefined;
}

function valuesText(values: readonly unknown[]): string | undefined {
	const texts = values.filter((value) => value !== undefined).map(String);
	return texts.length > 1 ? `one of ${texts.join(", ")}` : texts[0];
}

function formText(form: Form): string | undefined {
	const checks = [
		form,
		...(form.checks ?? []).map((check) => check._zod.def),
	] as z.core.$ZodChecks["_zod"]["def"][];
	const format = checks.flatMap((check) => ("format" in check ? [check.format] : [])).at(-1) ?? "";
	if (form.type === "number") return sized(format.includes("int") ? "int" : "number", rangeOf(checks));
	if (form.type === "string") return FORMATS[format] ?? sized("string", rangeOf(checks));
	if (form.type === "array") return sized("array", rangeOf(checks));
	if (form.type !== "tuple" || form.rest) return TYPES[form.type];
	const isNumbers = form.items.every((item) => formsOf(item).every(({ type }) => type === "number"));
	return `a list of ${form.items.length} ${isNumbers ? "numbers" : "items"}`;
}

/** Later checks narrow earlier ones, so they win. */
function rangeOf(checks: readonly z.core.$ZodChecks["_zod"]["def"][]): Range {
	let [min, max]: (Bound | undefined)[] = [];
	for (const check of checks) {
		if (check.check === "greater_than") min = boundOf(check.value, check.inclusive);
		if (check.check === "less_than") max = boundOf(check.value, check.inclusive);
		if (check.check === "min_length") min = boundOf(check.minimum);
		if (check.check === "max_length") max = boundOf(check.maximum);
		if (check.check === "length_equals") min = max = boundOf(check.length);
	}
	return { min, max };
}

function boundOf(value: unknown, inclusive = true): Bound {
	return { value: Number(value), inclusive };
}

function sized(type: string, range: Range): string | undefined {
	const noun = TYPES[type];
	if (noun === undefined || (range.min ?? range.max) === undefined) return noun;
	if (type === "number" || type === "int") return `${noun} ${numberRange(range)}`;
	const unit = type === "string" ? "character" : "item";
	return `${noun} of ${lengthRange(range)} ${unit}${(range.max ?? range.min)?.value === 1 ? "" : "s"}`;
}

function numberRange({ min, max }: Range): string {
	if (min?.inclusive && max?.inclusive) return `from ${min.value} to ${max.value}`;
	const lower = min && `${min.inclusive ? "of at least" : "above"} ${min.value}`;
	const upper = max && `${max.inclusive ? `${min ? "" : "of "}at most` : "below"} ${max.value}`;
	return [lower, upper].filter(Boolean).join(" and ");
}

function lengthRange({ min, max }: Range): string {
	if (min === undefined || max === undefined) return min ? `at least ${min.value}` : `at most ${max?.value}`;
	return min.value === max.value ? `${min.value}` : `${min.value} to ${max.value}`;
}

function formatText(issue: z.core.$ZodIssueInvalidStringFormat): string {
	if ("prefix" in issue) return `text that starts with "${issue.prefix}"`;
	if ("suffix" in issue) return `text that ends with "${issue.suffix}"`;
	if (issue.format !== "regex") return FORMATS[issue.format] ?? `text in the format ${issue.format}`;
	const [, min, max] = HEX_PATTERN.exec(issue.pattern ?? "") ?? [];
	if (min === undefined) return `text that matches the pattern ${issue.pattern}`;
	return `${min}${max === undefined ? "" : ` to ${max}`} lowercase hexadecimal digits`;
}
