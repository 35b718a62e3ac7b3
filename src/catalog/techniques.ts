/**
 * Finds the technique of a job in the *catalog*, the list of all techniques in allTechniques.ts.
 *
 * The node asks this file for a job's traits, disclosure statement and presentation at
 * every stage from submission to the result. The functions take the technique's own answer and add what holds
 * for all techniques, so that no technique can forget it. Other code reaches the catalog only through this
 * file, which `npm run imports` enforces.
 */

import { AlthingError } from "../../crypto/error.ts";
import { type DerivationFact, derivationFacts } from "../data/derivation/derivationText.ts";
import { assuming, withChosenCohort, withLocalTrial, withTestedKeys } from "../jobs/commonDisclosures.ts";
import { type Disclosure, withCorruption, withRecipientNamed } from "../jobs/disclosure.ts";
import { statusOf } from "../jobs/featureStatus.ts";
import { withCohortStatus } from "../jobs/keys/cohortSize.ts";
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

/** All techniques, sorted by export name because bundlers differ in the order of a module's exports. */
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

/** Adds the defaults that only new jobs get. See {@link Technique.proposed} for the parameters. */
export function asProposed(spec: Specification, smallestCell?: number): Specification {
	return techniqueOf(spec).proposed?.(spec, smallestCell) ?? spec;
}

/**
 * A node needs a job's traits dozens of times in each round, so they are cached. Only frozen specifications,
 * such as those of planned jobs, are safe to cache.
 */
const knownTraits = new WeakMap<Specification, JobTraits>();

export function traitsOf(spec: Specification): JobTraits {
	const traits = knownTraits.get(spec) ?? deriveTraits(spec);
	if (Object.isFrozen(spec)) knownTraits.set(spec, traits);
	return traits;
}

function deriveTraits(spec: Specification): JobTraits {
	const traits = techniqueOf(spec).traits(spec);
	// A *recipient* is a submitter that has no records for the job, and only receives its result.
	const { recipient } = spec;
	return recipient === undefined ? traits : { ...traits, bringsRecords: (peer) => peer !== recipient };
}

/**
 * Returns the complete disclosure statement of a resolved job. It is the only source for approvals, reports
 * and the replay audit, a test that runs jobs on neighboring datasets and compares what leaves the node
 * (test/replay).
 */
export function disclosureOf(spec: Specification): Disclosure {
	const technique = techniqueOf(spec);
	const traits = technique.traits(spec);
	const { promise, comparesKeys, alignment, choices, fixedSet } = traits;
	const declared = addFileNotices(spec, withCohortStatus(technique.disclosure(spec), spec));
	// In a *sum of two* contributions, each partner can subtract its own. The masks then hide nothing from the
	// partner, and only noise protects the other's input.
	const isOfTwo = hasSumsOfTwo(spec, traits);
	// Only a job between two members states both `minimumSurvivors: 2` and `assumedCorrupt`. It has no fast
	// rounds, because those need three members.
	const isPair = isOfTwo && spec.aggregation.assumedCorrupt !== undefined;
	const labeled = {
		...declared,
		...statusOf([mayRunFastRounds(traits) && !isPair && "fastRounds"], declared),
	};
	const noised = isPrivateWithoutMasks(spec, traits) ? withOwnNoise(labeled) : labeled;
	const stated = isOfTwo ? withPartner(noised) : noised;
	const own = choices ? withTestedKeys(stated) : stated;
	const isJointExact = promise === undefined && !technique.alone;
	const chosen =
		choices || spec.data.description?.derivation ? withChosenCohort(own, isJointExact, fixedSet) : own;
	const tried = isJointExact ? withLocalTrial(chosen) : chosen;
	const ofPartner = stated.items.find((item) => !noised.items.includes(item));
	const statement = withRecipientNamed(tried, spec.recipient, ofPartner);
	// A guarantee per person assumes a bound on the number of participants that hold the person's rows. That
	// assumption does not apply if the job joins records by key, and so expects a person at every participant,
	// or if it runs at one organization.
	if (promise?.person === undefined || technique.alone || comparesKeys || alignment) return statement;
	const assumption = `no person with rows at more than ${promise.person.sitesPerPerson} of the participants (privacy.sitesPerPerson)`;
	const items = statement.items.map((item) =>
		item.protection.kind === "differential_privacy" ? assuming(item, assumption) : item,
	);
	return { ...statement, items };
}

/**
 * Returns the epsilon that `policy.maximumQueryEpsilon` limits, or undefined unless the job computes a
 * statistic with noise.
 */
export function queryEpsilonOf(spec: Specification): number | undefined {
	const { isQuery, promise } = traitsOf(spec);
	return isQuery ? promise?.epsilon : undefined;
}

/**
 * Lists the row selections, derived columns, label and features that a job chooses, if any.
 * @param nameOf returns the name of the organization with a given peer id
 */
export function derivationOf(spec: Specification, nameOf: (peer: string) => string): DerivationFact[] {
	const { choices } = traitsOf(spec);
	return choices ? choiceFacts(choices, nameOf) : derivationFacts(spec.data.description);
}

/** Presents a job's settings and result for the CLI and the dashboard. */
export function presentJob(spec: Specification, outcome: JobOutcome): Presentation {
	// The round trip through JSON gives the technique the answer in the same form that clients receive.
	const answer: object | undefined = outcome.answer && JSON.parse(JSON.stringify(outcome.answer));
	const disclosure = answer && withCorruption(disclosureOf(spec), outcome.corruption);
	const own = techniqueOf(spec).present?.(spec, { ...outcome, answer, disclosure }) ?? {
		result: answer && listedAnswer(answer),
	};
	const presented = own.result ? { ...own, result: withBucketsNote(own.result, spec.data.description) } : own;
	const derivation = derivationOf(spec, outcome.nameOf);
	return derivation.length === 0 ? presented : { ...presented, derivation };
}
