/**
 * Multi-pass matching by match keys (Office for National Statistics 2013; Randall, Brown, Ferrante and Boyd 2019). A pass
 * names some fields, or parts of them. A record has one key for each pass whose fields it has.
 */

import type { Problem } from "../mapping/check.ts";
import type { KeyField } from "./fieldSchema.ts";
import { type Reading, soundOf } from "./fields.ts";

/** The part of a job's `keys` section that determines its match keys. */
interface MatchRules {
	readonly fields: readonly KeyField[];
	readonly passes?: "auto" | string[][] | undefined;
}

export const MAX_PASSES = 64;
/** The maximum number of fields that passes are derived from. Each additional field doubles the work. */
const MAX_AUTO_FIELDS = 12;

const NAMES = ["given_name", "family_name", "street", "city", "text"];
/** The parts of a normalized field that a pass can use, written as `field.part`. */
const PARTS: ReadonlyMap<string, { readonly kinds: readonly string[]; of(value: string): string }> = new Map([
	["sound", { kinds: NAMES, of: (value: string) => soundOf(value) }],
	["initial", { kinds: NAMES, of: ([first = ""]: string) => first }],
	["year", { kinds: ["date"], of: (date: string) => date.slice(0, 4) }],
	["month_day", { kinds: ["date"], of: (date: string) => date.slice(5) }],
]);

/** The names that passes and reports use. Unnamed fields of one kind are numbered: `street`, `street_2`. */
export function fieldNames(fields: readonly KeyField[]): string[] {
	return fields.map(({ name, kind }, i) => {
		const earlier = fields.slice(0, i).filter((field) => field.name === undefined && field.kind === kind);
		return name ?? (earlier.length === 0 ? kind : `${kind}_${earlier.length + 1}`);
	});
}

/** Lists the problems with a job's passes, if it has any. */
export function passProblems({ fields, passes }: MatchRules): Problem[] {
	if (passes === undefined) return [];
	const names = fieldNames(fields);
	const problem = (message: string) => [{ path: ["fields"], message }];
	if (new Set(names).size < names.length) return problem("give each field a different name");
	if (fields.some(({ kind }) => kind === "similar"))
		return problem("passes cannot use kind similar; use given_name and family_name");
	if (passes === "auto")
		return fields.length > MAX_AUTO_FIELDS
			? problem(`passes are derived from at most ${MAX_AUTO_FIELDS} fields; list fewer, or write the passes`)
			: [];
	return passes.flatMap((terms, pass) =>
		terms.flatMap((term, i) => {
			const message = termProblem(term, fields, names);
			return message === undefined ? [] : [{ path: ["passes", pass, i], message }];
		}),
	);
}

function termProblem(term: string, fields: readonly KeyField[], names: string[]): string | undefined {
	const [name = "", ...rest] = term.split(".");
	const field = fields[names.indexOf(name)];
	if (field === undefined) return `there is no field "${name}"; the fields are ${names.join(", ")}`;
	const parts = [...PARTS].flatMap(([part, { kinds }]) => (kinds.includes(field.kind) ? [part] : []));
	if (rest.length === 0 || parts.includes(rest.join("."))) return undefined;
	return `write ${[name, ...parts.map((part) => `${name}.${part}`)].join(" or ")}`;
}

interface CompiledPasses {
	/** Each distinct term, as a function of a record's readings. */
	readonly terms: readonly ((readings: readonly Reading[]) => string | undefined)[];
	/** For each pass, the indices of its terms. */
	readonly passes: readonly (readonly number[])[];
}

const compiledPasses = new WeakMap<MatchRules, CompiledPasses>();

function compiled({ fields, passes }: MatchRules): CompiledPasses {
	if (!Array.isArray(passes)) throw new Error("Passes are derived when the job is resolved.");
	const names = fieldNames(fields);
	const written = [...new Set(passes.flat())];
	const terms = written.map((term) => {
		const [name = "", partName = ""] = term.split(".");
		const [field, part] = [names.indexOf(name), PARTS.get(partName)];
		return (readings: readonly Reading[]) => {
			const value = readings[field];
			return typeof value === "string" ? (part?.of(value) ?? value) : undefined;
		};
	});
	return { terms, passes: passes.map((pass) => pass.map((term) => written.indexOf(term))) };
}

/** A record's match keys in the order of the passes. Each begins with the number of its pass. */
export function matchKeysOf(readings: readonly Reading[], forms: MatchRules): string[] {
	const known = compiledPasses.getOrInsertComputed(forms, () => compiled(forms));
	const values = known.terms.map((term) => term(readings));
	return known.passes.flatMap((terms, pass) => {
		const agreed = terms.map((term) => values[term]);
		return agreed.includes(undefined) ? [] : [`${pass + 1}\u001f${agreed.join("\u001f")}`];
	});
}

/** The number of a match key's pass, from 1. */
export function passOf(matchKey: string): number {
	return Number.parseInt(matchKey, 10);
}
