/** Looks up the technique of a job in the catalog. */

import { AlthingError } from "../../crypto/error.ts";
import { type DerivationFact, derivationFacts } from "../data/derivation/derivationText.ts";
import { registeredSchemaOf } from "../data/derivation/effectiveSchema.ts";
import { usesWeekday } from "../data/expressions/usesWeekday.ts";
import { hasRevisedRules } from "../data/features/embeddedColumns.ts";
import { columnsOf, embeddedColumnsOf, hasRichColumns } from "../data/features/featureColumns.ts";
import { keepsNa } from "../data/features/valueWords.ts";
import { capabilitiesWhere, type JobCapability } from "../jobs/capabilities.ts";
import { assuming, withChosenCohort, withTestedKeys } from "../jobs/commonDisclosures.ts";
import { type Disclosure, withCorruption, withRecipientNamed } from "../jobs/disclosure.ts";
import { isEdition5, type WithEdition } from "../jobs/edition.ts";
import { statusOf } from "../jobs/featureStatus.ts";
import { choiceFacts } from "../jobs/keys/columnChoices.ts";
import { withBucketsNote } from "../jobs/results/bucketNames.ts";
import { listedAnswer } from "../jobs/results/listing.ts";
import type { JobOutcome, Presentation } from "../jobs/results/presentation.ts";
import { hasSumsOfTwo, isPrivateWithoutMasks, withOwnNoise, withPartner } from "../jobs/smallSums.ts";
import type { Specification } from "../jobs/specification.ts";
import type { Technique } from "../jobs/technique.ts";
import { type JobTraits, mayRunFastRounds } from "../jobs/traits.ts";
import { addFileNotices } from "../techniques/queries/fileNotices.ts";
import * as listed from "./allTechniques.ts";
import { isHeldToPlan } from "./hardLimit.ts";

/** Sorted, because bundlers differ in the order of a module's exports. */
export const ALL_TECHNIQUES: readonly Technique[] = Object.entries<Technique>(listed)
	.toSorted(([a], [b]) => (a < b ? -1 : 1))
	.map(([, technique]) => technique);

const BY_NAME = Map.groupBy(ALL_TECHNIQUES, ({ name }) => name);

/** The values of `technique` in job files and in `policy.techniques`. */
export const techniqueNames = [...BY_NAME.keys()].sort();

/**
 * Returns the technique that runs a job, by its name and the kind of its model.
 * @throws AlthingError `job.invalid` for an unknown name
 */
export function techniqueOf({ technique, model }: { technique: string; model?: unknown }): Technique {
	const kind = (model as { kind?: unknown } | null | undefined)?.kind;
	const named = BY_NAME.get(technique) ?? [];
	const found =
		named.find(({ modelKinds }) => modelKinds?.some((known) => known === kind)) ??
		named.find(({ modelKinds }) => modelKinds === undefined);
	if (found !== undefined) return found;
	throw new AlthingError("job.invalid", `This version does not support the technique ${technique}.`, {
		technique,
	});
}

/** A job that is about to be proposed, with the defaults that signed jobs do not get. */
export function asProposed(
	spec: Specification,
	allSupport: (capability: JobCapability) => boolean = () => true,
	smallestCell?: number,
): Specification {
	return techniqueOf(spec).proposed?.(spec, allSupport, smallestCell) ?? spec;
}

/** The traits of planned jobs, which are frozen. A node asks for them dozens of times in each round. */
const knownTraits = new WeakMap<Specification, JobTraits>();

export function traitsOf(spec: Specification): JobTraits {
	const traits = knownTraits.get(spec) ?? deriveTraits(spec);
	if (Object.isFrozen(spec)) knownTraits.set(spec, traits);
	return traits;
}

function deriveTraits(spec: Specification): JobTraits {
	const traits = techniqueOf(spec).traits(spec);
	const { recipient } = spec;
	return recipient === undefined ? traits : { ...traits, bringsRecords: (peer) => peer !== recipient };
}

/** The capabilities that a member needs to read and run a resolved job. */
export function capabilitiesOf(spec: Specification): readonly JobCapability[] {
	const schema = spec.data.description;
	const embedded = schema === undefined ? [] : embeddedColumnsOf(registeredSchemaOf(schema).features);
	const common = capabilitiesWhere({
		"small-federations": spec.aggregation.assumedCorrupt !== undefined,
		embeddings: embedded.length > 0,
		"revised-embeddings": hasRevisedRules(embedded),
		"rich-columns":
			(schema !== undefined && hasRichColumns(registeredSchemaOf(schema).features)) || usesWeekday(spec),
		"hashed-words": schema !== undefined && columnsOf(registeredSchemaOf(schema).features).some(keepsNa),
		"disclosure-control": schema !== undefined && registeredSchemaOf(schema).identifying !== undefined,
		"true-centres": schema !== undefined && registeredSchemaOf(schema).clusters !== undefined,
		"edition-5":
			isEdition5(spec) ||
			("training" in spec && "serverStep" in Object(spec.training)) ||
			schema?.label.kind === "survival" ||
			(schema?.label.kind === "none" && "heldBy" in schema.features) ||
			spec.recipient !== undefined,
		waiting: spec.waitFor !== undefined || spec.expires !== undefined,
	});
	return [...new Set([...(techniqueOf(spec).capabilities?.(spec) ?? []), ...common])];
}

/** The disclosure statement of a resolved job: the one source for approvals, reports and the replay audit. */
export function disclosureOf(spec: Specification): Disclosure {
	const technique = techniqueOf(spec);
	const traits = technique.traits(spec);
	const { promise, comparesKeys, alignment, choices, fixedSet } = traits;
	const declared = addFileNotices(spec, technique.disclosure(spec));
	const isOfTwo = hasSumsOfTwo(spec, traits);
	// Only a pair has both keys, and a fast session needs three members.
	const isPair = isOfTwo && spec.aggregation.assumedCorrupt !== undefined;
	const labeled = {
		...declared,
		...statusOf([mayRunFastRounds(traits) && !isPair && "fastRounds"], declared),
	};
	// A job without the edition may have members whose release has no hard limit, and keeps the statement that they approve.
	const isHeld = isEdition5(spec as WithEdition) && isHeldToPlan(spec, traits);
	const noised = isPrivateWithoutMasks(spec, traits) ? withOwnNoise(labeled, isHeld) : labeled;
	const stated = isOfTwo ? withPartner(noised) : noised;
	const own = choices ? withTestedKeys(stated) : stated;
	const chosen =
		choices || spec.data.description?.derivation
			? withChosenCohort(own, promise === undefined && !technique.alone, fixedSet)
			: own;
	const ofPartner = stated.items.find((item) => !noised.items.includes(item));
	const statement = withRecipientNamed(chosen, spec.recipient, ofPartner);
	// A job that joins records by key expects a person at every participant, and a job of one organization has no others.
	if (promise?.person === undefined || technique.alone || comparesKeys || alignment) return statement;
	const assumption = `no person with rows at more than ${promise.person.sitesPerPerson} of the participants (privacy.sitesPerPerson)`;
	const items = statement.items.map((item) =>
		item.protection.kind === "differential_privacy" ? assuming(item, assumption) : item,
	);
	return { ...statement, items };
}

/** The epsilon of a job that computes a statistic with noise, for `policy.maximumQueryEpsilon`; otherwise undefined. */
export function queryEpsilonOf(spec: Specification): number | undefined {
	const { isQuery, promise } = traitsOf(spec);
	return isQuery ? promise?.epsilon : undefined;
}

/**
 * Lists a job's cohorts, derived columns, label and features, if it chooses any.
 * @param nameOf returns the name of the organization with a peer id
 */
export function derivationOf(spec: Specification, nameOf: (peer: string) => string): DerivationFact[] {
	const { choices } = traitsOf(spec);
	return choices ? choiceFacts(choices, nameOf) : derivationFacts(spec.data.description);
}

/** Presents a job's settings and result for the CLI and the dashboard. */
export function presentJob(spec: Specification, outcome: JobOutcome): Presentation {
	// Techniques see the answer as clients do, as JSON.
	const answer: object | undefined = outcome.answer && JSON.parse(JSON.stringify(outcome.answer));
	const disclosure = answer && withCorruption(disclosureOf(spec), outcome.corruption);
	const own = techniqueOf(spec).present?.(spec, { ...outcome, answer, disclosure }) ?? {
		result: answer && listedAnswer(answer),
	};
	const presented = own.result ? { ...own, result: withBucketsNote(own.result, spec.data.description) } : own;
	const derivation = derivationOf(spec, outcome.nameOf);
	return derivation.length === 0 ? presented : { ...presented, derivation };
}
