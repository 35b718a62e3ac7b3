/**
 * Reads and writes rules files. A file changes only the rules that it names. `privacyFloor.allowExactResults` exists
 * only in files: it is stored as the two rules that it stands for, which every release can read.
 */
import { stringify } from "yaml";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import {
	DEFAULT_MAX_MEMBERS,
	MAX_MEMBERS,
	MAX_WITHOUT_RECORDS,
	type Rules,
	rulesSchema,
} from "#protocols/federation/charter/rules.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { RULES, statedValue, valueInForce } from "./ruleTable.ts";

/** Resets a rule. Null does not, because YAML reads a key whose value was forgotten as null. */
const DEFAULT = "default";
const SWITCH = "privacyFloor.allowExactResults";
const REQUIRES_NOISE = "privacyFloor.requireDifferentialPrivacy";
const MECHANISMS = "privacyFloor.techniques";
const EXACT_DISCLOSURES = "privacyFloor.exactDisclosures";

/** Values by dotted path. */
type Values = Map<string, unknown>;

/** The keys of a rules file, for the reference. */
export const rulesFileSchema = rulesSchema.extend({
	privacyFloor: z
		.strictObject({
			allowExactResults: z
				.boolean()
				.default(false)
				.describe(
					"Whether jobs can run without differential privacy: exact statistics, studies, MPC, PSI and training without noise. `true` is stored as `requireDifferentialPrivacy: false` with `none` in `techniques`, and `false` as the reverse. Each participant's policy still applies.",
				),
			...rulesSchema.shape.privacyFloor.unwrap().shape,
		})
		.prefault({})
		.describe("The privacy requirements that every job must meet."),
	maximumMembers: z
		.int()
		.min(DEFAULT_MAX_MEMBERS)
		.max(MAX_MEMBERS)
		.default(DEFAULT_MAX_MEMBERS)
		.describe(
			"The number of members beyond which nobody can join. Above 256, the federation is large: it has no threshold key, and runs neither client selection nor gossip. This cannot be undone.",
		),
	sumsOfTwo: z
		.boolean()
		.default(false)
		.describe(
			"Lets a federation of two train, and run queries and studies. Each member learns the other's totals: with the whole noise, or exactly in a job without differential privacy. It needs `minimumCohort: 2`. From three members on, it applies only if two members have records. Unless `membersWithoutRecords` lists all the others, a person must approve each such job.",
		),
	membersWithoutRecords: z
		.array(z.string())
		.max(MAX_WITHOUT_RECORDS)
		.default([])
		.describe(
			"The names of the organizations that hold no records, such as a coordinating centre. They can submit jobs and vote on the charter, but jobs neither ask for their records nor count them. A name can be listed before its organization joins. Adding or removing a current member needs the approval of every member. ",
		),
	basedOnVersion: z
		.int()
		.min(1)
		.optional()
		.describe(
			"For amendments only: the charter version that the file was copied from. The file is refused if the rules have changed since. `althing federation rules` writes it.",
		),
});

/**
 * Returns the rules of a new federation. An omitted rule has its default.
 * @throws AlthingError `federation.bad_rules`
 */
export function foundingRules(file: object): Rules {
	return rulesFrom(merged(rulesSchema.parse({}), valuesIn(file)));
}

/**
 * Returns the rules after an amendment. An omitted rule keeps its value.
 * @param file a rules file without `basedOnVersion`
 * @throws AlthingError `federation.bad_rules`
 */
export function amendedRules(before: Rules, file: object): Rules {
	const values = merged(before, valuesIn(file));
	// An optional rule stays out of the charter until it matters, so that an unedited rules file changes nothing.
	for (const [key, { unstated }] of RULES)
		if (statedValue(before, key) === undefined && values.get(key) === unstated) values.delete(key);
	return rulesFrom(values);
}

/** Returns a charter's rules as YAML. Used unedited as an amendment, it changes nothing. */
export function rulesFileOf({ rules, federation, version }: Charter): string {
	const { techniques, requireDifferentialPrivacy, exactDisclosures } = rules.privacyFloor;
	const isAllowed = techniques.includes("none");
	// Rules that the switch cannot express are written as they are stored.
	const fitsSwitch =
		isAllowed !== requireDifferentialPrivacy && !(isAllowed && exactDisclosures === "refuse");
	const entries = [...RULES.keys()].flatMap((key): [string, unknown][] => {
		if (fitsSwitch && key === REQUIRES_NOISE) return [[SWITCH, isAllowed]];
		if (fitsSwitch && key === MECHANISMS) return [[key, techniques.filter((one) => one !== "none")]];
		return [[key, valueInForce(rules, key) ?? DEFAULT]];
	});
	return [
		`# The rules of ${federation}. See docs/reference/federation-rules.md.`,
		`# An omitted rule keeps its value, and \`${DEFAULT}\` resets it.`,
		stringify({ basedOnVersion: version, ...nested(entries) }),
	].join("\n");
}

function valuesIn(section: object, prefix = "", found: Values = new Map()): Values {
	for (const [name, value] of Object.entries(section)) {
		const key = prefix + name;
		const isRule = RULES.has(key) || key === SWITCH;
		const isSection = [...RULES.keys()].some((rule) => rule.startsWith(`${key}.`));
		if (!isRule && !isSection)
			throw badRules(key, "there is no such rule. See docs/reference/federation-rules.md");
		if (found.has(key)) throw badRules(key, "it is written twice");
		if (value === null) throw badRules(key, "it has no value. Give it one, or remove the line");
		if (isRule) found.set(key, value);
		else if (typeof value === "object" && !Array.isArray(value)) valuesIn(value, `${key}.`, found);
		else throw badRules(key, "it must be a mapping of rules");
	}
	return found;
}

function merged(before: Rules, given: Values): Values {
	const defaults = rulesSchema.parse({});
	const values: Values = new Map();
	for (const key of RULES.keys()) {
		const value = given.get(key) ?? statedValue(before, key);
		values.set(key, value === DEFAULT ? statedValue(defaults, key) : value);
	}
	if (values.get("maximumMembers") === DEFAULT_MAX_MEMBERS) values.delete("maximumMembers");
	if (values.get("sumsOfTwo") === false) values.delete("sumsOfTwo");
	normalizeMarks(values);
	if (given.has(SWITCH)) applySwitch(values, given);
	return values;
}

/** The list is a set, and an empty one stays out of the charter, like any unstated rule. */
function normalizeMarks(values: Values): void {
	const names = values.get("membersWithoutRecords");
	if (!Array.isArray(names)) return;
	if (names.length === 0) values.delete("membersWithoutRecords");
	else values.set("membersWithoutRecords", [...new Set(names)].sort());
}

function applySwitch(values: Values, given: Values): void {
	const isAllowed = given.get(SWITCH) === DEFAULT ? false : given.get(SWITCH);
	if (typeof isAllowed !== "boolean") throw badRules(SWITCH, "it must be true or false");
	const { techniques } = rulesFrom(values).privacyFloor;
	const contradiction = (key: string, remedy: string) =>
		badRules(SWITCH, `${isAllowed} contradicts ${key}. ${remedy}`);
	if (given.has(REQUIRES_NOISE) && values.get(REQUIRES_NOISE) === isAllowed)
		throw contradiction(REQUIRES_NOISE, "Remove that key");
	if (!isAllowed && given.has(MECHANISMS) && techniques.includes("none"))
		throw contradiction(MECHANISMS, "Remove none from that list");
	if (isAllowed && values.get(EXACT_DISCLOSURES) === "refuse")
		throw contradiction(EXACT_DISCLOSURES, "Set that rule to allow or require_approval");
	const withNoise = techniques.filter((one) => one !== "none");
	values.set(REQUIRES_NOISE, !isAllowed);
	values.set(MECHANISMS, isAllowed ? [...withNoise, "none"] : withNoise);
}

function rulesFrom(values: Values): Rules {
	const parsed = rulesSchema.safeParse(nested(values));
	if (parsed.success) return parsed.data;
	const [issue] = parsed.error.issues;
	throw badRules(issue?.path.join(".") ?? "", issue?.message ?? "");
}

function nested(values: Iterable<readonly [string, unknown]>): Record<string, unknown> {
	const file: Record<string, unknown> = {};
	for (const [key, value] of values) {
		if (value === undefined) continue;
		const [outer = "", inner] = key.split(".");
		file[outer] = inner === undefined ? value : { ...(file[outer] as object), [inner]: value };
	}
	return file;
}

export function badRules(key: string, why: string): AlthingError {
	return new AlthingError("federation.bad_rules", `the charter's rules are not valid at ${key}: ${why}`, {
		key,
	});
}
