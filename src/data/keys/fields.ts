/** Normalizes one field of a key, or reports why the field cannot match. */
import { colognePhonetic } from "cologne-phonetic";
import { doubleMetaphone } from "double-metaphone";
import { BETWEEN_KEY_COLUMNS } from "../../data/features/keyColumns.ts";
import { isoDate } from "./dates.ts";
import type { KeyField } from "./fieldSchema.ts";
import { restoredInteger, withoutLeadingZeros } from "./numbers.ts";
import { normalIdentifier, withoutDifferences } from "./text.ts";

/** Increment this when a normal form changes, so that published lists are re-encoded. */
export const NORMALIZATION_VERSION = 2;

const KEY_PROBLEMS = ["missing", "shortened", "unreadable"] as const;
type KeyProblem = (typeof KEY_PROBLEMS)[number];
/** A non-empty normal form, or the reason why the field has none. */
export type Reading = string | { readonly problem: KeyProblem };

const MISSING: Reading = { problem: "missing" };
const SHORTENED: Reading = { problem: "shortened" };
export const UNREADABLE: Reading = { problem: "unreadable" };

/** Matches a text that consists of such words only, as `NA NA` does when two missing values were pasted together. */
const onlyOf = ({ source, flags }: RegExp) => new RegExp(`^(?:${source})(?:[ _,-]+(?:${source}))*$`, flags);
/** Common placeholders for a missing identifier. */
const MISSING_WORDS = onlyOf(
	/n[./]?a\.?|<na>|-?nan|nat|null|<null>|none|nil|\\n|undefined|unknown|missing|-?inf(?:inity)?|#(?:n\/a|nv|(?:value|ref|num|null|div\/0)!|name\?)/i,
);
/** These are real names, and programs do not capitalize missing-value markers this way. */
const NAME_LIKE_WORDS = onlyOf(/Na|Nan|Nat|Nil|Null/);
const NAME_KINDS: ReadonlySet<string> = new Set(["name", "similar", "given_name", "family_name"]);
const CONTENT = /[\p{L}\p{N}\p{So}\p{Co}]/u;
/** Separators that join fields in a key that the job reads as a single text. */
const JOINER = new RegExp(`[;|\t${BETWEEN_KEY_COLUMNS}]`);
/** Quotes or brackets around a value, or the apostrophe that marks text in a spreadsheet. */
const WRAPPED = /^["'([]([^"'()[\]]+)["')\]]?$/;
const DECIMAL_NUMBER = /^-?\d+(?:\.\d+)?$/;

/** @param isAlone whether the field is the whole key; text next to other fields may be a name */
export function readField(written: string, field: KeyField, isAlone: boolean): Reading {
	const text = written.trim();
	const isDefaultText = field.kind === "id" || (field.kind === "text" && field.ignore === undefined);
	const mayBeName = NAME_KINDS.has(field.kind) || (field.kind === "text" && !isAlone);
	const isJoined = isDefaultText ? JOINER.test(text) : text.includes(BETWEEN_KEY_COLUMNS);
	const reading = isJoined ? readJoined(text, field) : readValue(text, field, mayBeName);
	return typeof reading === "string" && placeholdersOf(field).has(reading) ? MISSING : reading;
}

/** The field definition that applies the least normalization. */
export const AS_WRITTEN = { kind: "text", ignore: [] } satisfies KeyField;

/** Whether a key is missing, shortened or unreadable under any job's rules. */
export function matchesNobody(key: string): boolean {
	return typeof readField(key, AS_WRITTEN, true) !== "string";
}

/**
 * Normalizes each part separately. Parts such as a middle name may be empty, but a single part does not
 * identify a person.
 */
function readJoined(text: string, field: KeyField): Reading {
	// The cells of several key columns may contain joiners, which are then part of the cell.
	const parts = text
		.split(text.includes(BETWEEN_KEY_COLUMNS) ? BETWEEN_KEY_COLUMNS : JOINER)
		.map((part) => part.trim());
	const readings = parts.map((part) => (CONTENT.test(part) ? readValue(part, field, true) : ""));
	const problem = readings.find((reading) => typeof reading !== "string");
	if (problem !== undefined) return problem;
	const escaped = (readings as string[]).map((reading) => reading.replace(/[\\;]/g, "\\$&"));
	return escaped.filter(Boolean).length < 2 ? MISSING : escaped.join(";");
}

function readValue(text: string, field: KeyField, mayBeName: boolean): Reading {
	if (!CONTENT.test(text)) return MISSING;
	const bare = withoutDifferences(text, []).replace(WRAPPED, "$1");
	if (MISSING_WORDS.test(bare) && !(mayBeName && NAME_LIKE_WORDS.test(bare))) return MISSING;
	// A decoder writes U+FFFD for every character that it loses.
	if (text.includes("\ufffd")) return UNREADABLE;
	const restored = restoredInteger(bare);
	if (restored === undefined) return SHORTENED;
	const normal = normalValue(restored === bare ? text : restored, field);
	if (normal === undefined || normal === "") return UNREADABLE;
	return "ignoreLeadingZeros" in field && field.ignoreLeadingZeros ? withoutLeadingZeros(normal) : normal;
}

function normalValue(text: string, field: KeyField): string | undefined {
	switch (field.kind) {
		case "text":
			if (field.ignore === undefined) return normalIdentifier(text);
			return DECIMAL_NUMBER.test(text) ? text : withoutDifferences(text, field.ignore);
		case "id":
		case "house_number":
		case "category":
			return normalIdentifier(text);
		case "similar":
		case "given_name":
		case "family_name":
		case "street":
		case "city":
		case "postcode":
			return withoutDifferences(text);
		case "name":
			return soundOf(withoutDifferences(text), field.sound);
		case "digits":
			return withoutDifferences(text).replace(/\D/g, "");
		case "date":
			return isoDate(text, field.order);
	}
}

/**
 * Returns the phonetic code of a normalized name. The rules cover only Latin letters, so other names are
 * returned unchanged.
 */
export function soundOf(name: string, rules: "double_metaphone" | "cologne" = "double_metaphone"): string {
	if (/[^\P{L}\p{sc=Latin}]/u.test(name)) return name;
	return (rules === "cologne" ? colognePhonetic(name) : doubleMetaphone(name)[0]) || name;
}

const placeholders = new WeakMap<KeyField, ReadonlySet<Reading>>();

/** The normal forms of the values that the job declares missing. */
function placeholdersOf(field: KeyField): ReadonlySet<Reading> {
	return placeholders.getOrInsertComputed(
		field,
		() => new Set(field.missing?.map((text) => readValue(text, field, true))),
	);
}
