/**
 * Cohorts and derived columns in jobs that compare keys. Each participant has its own schema, so the job states only
 * the choices, and each participant applies its own to its registered schema.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { columnText, type DerivationFact } from "../../data/derivation/derivationText.ts";
import type { ColumnUse } from "../../data/derivation/effectiveSchema.ts";
import { parse } from "../../data/expressions/parse.ts";
import { canonicalText } from "../../data/expressions/syntax.ts";
import {
	type DerivationKeys,
	derivationKeys,
	derivationKeysIn,
	MAX_DERIVATION_LENGTH,
} from "../../data/features/derivationKeys.ts";

const MAX_ORGANIZATIONS = 100;

function byOrganization<Shape extends z.ZodRawShape>(shape: Shape) {
	const choice = z.strictObject(shape).refine((keys) => Object.keys(keys).length > 0, "must not be empty");
	return z
		.record(z.string().max(64), choice)
		.refine((at) => Object.keys(at).every(isPeerId), "its keys must be peer IDs, as shown by `althing peers`")
		.refine(
			(at) => Object.keys(at).length <= MAX_ORGANIZATIONS,
			`may name at most ${MAX_ORGANIZATIONS} organizations`,
		)
		.optional()
		.describe(
			"Row filters, derived columns and features for individual organizations, by peer ID. The same keys directly under `data` apply to every organization that contributes records.",
		);
}

const { where, derive, label, features } = derivationKeys.shape;

/** The keys under `data` of a job that computes a statistic. */
export const cohortKeys = { where, derive, at: byOrganization({ where, derive }) };

/** The keys under `data` of a job that trains a model on the submitter's labels. */
export const modelColumnKeys = {
	where,
	derive,
	label: label.describe(
		"The schema column or derived column to predict, which the submitter holds. Rows in which it is null or an unlisted category are left out. The default is the label in the submitter's schema.",
	),
	features,
	at: byOrganization({ where, derive, features }),
};

interface ChosenData extends DerivationKeys {
	readonly at?: Readonly<Record<string, DerivationKeys>> | undefined;
	readonly from?: readonly string[] | undefined;
}

export interface ColumnChoices {
	/** Applies at every participant with records, except for `label`, which is the submitter's. */
	readonly common: DerivationKeys;
	/** By peer id. */
	readonly at: Readonly<Record<string, DerivationKeys>>;
	readonly use: ColumnUse;
}

/** Returns a job's choices, or undefined if it makes none. */
export function choicesIn(data: ChosenData, use: ColumnUse): ColumnChoices | undefined {
	const [common, at] = [derivationKeysIn(data), data.at ?? {}];
	return common === undefined && Object.keys(at).length === 0 ? undefined : { common: common ?? {}, at, use };
}

/** Returns the keys that apply at one participant with records, or undefined if none does. */
export function choiceAt(
	choices: ColumnChoices | undefined,
	{ peer = "", submitted }: { readonly peer?: string | undefined; readonly submitted: boolean },
): DerivationKeys | undefined {
	if (choices === undefined) return undefined;
	const { common, at } = choices;
	return derivationKeysIn({ ...common, ...at[peer], label: submitted ? common.label : undefined });
}

/**
 * Checks everything about a job's choices that needs no schema.
 * @throws AlthingError `job.invalid`
 */
export function requireValidChoices(data: ChosenData): void {
	const common = derivationKeysIn(data) ?? {};
	const commonLength = checkedLength("data", common, 0);
	for (const [peer, own] of Object.entries(data.at ?? {})) {
		const path = `data.at.${peer}`;
		if (data.from?.includes(peer) === false)
			throw invalid(
				path,
				"this organization contributes no records. Add it to data.from, or remove it here.",
			);
		const twice = Object.keys(own).find((key) => key in common);
		if (twice !== undefined)
			throw invalid(
				`${path}.${twice}`,
				`data.${twice} already applies to this organization. Remove one of them.`,
			);
		checkedLength(path, own, commonLength);
	}
}

/** Parses the expressions of one section, and returns their characters together with those counted `before`. */
function checkedLength(path: string, { where, derive = [] }: DerivationKeys, before: number): number {
	const texts = derive.map(({ name, expression }) => [`derive.${name}`, expression] as [string, string]);
	if (where !== undefined) texts.push(["where", where]);
	const length = texts.reduce((sum, [, text]) => sum + text.length, before);
	if (length > MAX_DERIVATION_LENGTH)
		throw invalid(
			path,
			`one organization's expressions have ${length} characters, and the limit is ${MAX_DERIVATION_LENGTH}. Use fewer or shorter ones.`,
		);
	for (const [key, text] of texts) {
		try {
			parse(text);
		} catch (error) {
			throw error instanceof AlthingError ? invalid(`${path}.${key}`, error.message) : error;
		}
	}
	return length;
}

function invalid(key: string, problem: string): AlthingError {
	return new AlthingError("job.invalid", `${key}: ${problem}`, { key });
}

/**
 * Lists the choices of a valid job in canonical form.
 * @param nameOf returns the name of the organization with a peer id
 */
export function choiceFacts(
	{ common, at }: ColumnChoices,
	nameOf: (peer: string) => string,
): DerivationFact[] {
	return [
		...factsAt("every participant", common),
		...(common.label === undefined ? [] : [{ label: "label at the submitter", value: common.label }]),
		...Object.entries(at).flatMap(([peer, own]) => factsAt(nameOf(peer), own)),
	];
}

function factsAt(place: string, { where, derive = [], features }: DerivationKeys): DerivationFact[] {
	const canonical = (text: string) => canonicalText(parse(text));
	return [
		...(where === undefined ? [] : [{ label: "cohort", value: `rows where ${canonical(where)}` }]),
		...derive.map((column) => ({
			label: `derived ${column.name}`,
			value: columnText({ ...column, expression: canonical(column.expression) }),
		})),
		...(features === undefined ? [] : [{ label: "features", value: features.join(", ") }]),
	].map(({ label, value }) => ({ label: `${label} at ${place}`, value }));
}
