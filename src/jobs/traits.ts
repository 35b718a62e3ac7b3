/** The properties of a job that the node acts on, so that it never has to test for a technique's name. */

import type { Safeguard } from "../audit/safeguards.ts";
import type { KeyForms, SingleKeyForms } from "../data/keys/keyForms.ts";
import type { ColumnChoices } from "./keys/columnChoices.ts";
import type { PersonBounds, UnitChoice } from "./keys/privacyUnit.ts";
import type { SelectionChoice } from "./keys/selectionChoice.ts";
import type { Specification } from "./specification.ts";

export interface JobTraits {
	/** Present if the job brings the code of its trainer. */
	readonly code?: JobCode | undefined;
	/** Whether participants tell each other the type of an error that ends their trainer, and its place in the code. */
	readonly reportsErrors?: boolean;
	/** The number of rounds if none fails. */
	readonly rounds: number;
	/** Whether {@link rounds} is a maximum, because a round can finish the job (`AppliedSum.finished`). */
	readonly finishesEarly?: boolean;
	/** Whether clients show the job's phase and the time left instead of its rounds (`SumPlan.progressAt`). */
	readonly reportsProgress?: boolean;
	/**
	 * Whether every revealed sum holds all certified participants, so that no difference of sums exposes one. The job
	 * waits for a missing participant. It cannot be `joinable`, or have a selection, a buffer or cohorts.
	 */
	readonly fixedSet?: boolean;
	/** Its records also have the schema's `clusters`, as src/data/features/clusterColumns.ts adds them. */
	readonly readsClusters?: boolean;
	/** Its records are unscaled codes, each with its side of the train/test split and its lot. */
	readonly readsSides?: boolean;
	/** The schema's identifying columns that the job reads. A person at each participant must then approve it. */
	readonly identifying?: readonly string[];
	/** The differential privacy guarantee, or undefined for a job without one. */
	readonly promise: PrivacyGuarantee | undefined;
	/** The name of the run in node/jobs/runs that executes the job. */
	readonly run: string;
	/** Whether a round aggregates all invited participants, the first ones that are ready, or reveals no sum. */
	readonly sums: "synchronous" | "buffered" | "none";
	/** Whether a round's noise is correlated with that of earlier rounds. */
	readonly hasNoiseHistory?: boolean;
	/** Whether other participants see individual contributions. */
	readonly showsContributions?: boolean;
	/** Whether its sums with and without each participant reveal that participant's own totals, despite the masks. */
	readonly showsOwnTotals?: boolean;
	/** Whether input validation reveals projections of each contribution. */
	readonly revealsProjections?: boolean;
	/** Whether inputs leave an organization only secret-shared, encrypted or blinded. Secure aggregation implies it. */
	readonly hidesInputs?: boolean;
	/** Safeguards for compliance reports, besides differential privacy and secure aggregation, which other traits imply. */
	readonly safeguards?: readonly Safeguard[];
	/** Whether there is no global model, so that each participant measures its own model locally and without noise. */
	readonly localMetrics?: boolean;
	/** Whether the job computes a statistic, so that `policy.maximumQueryEpsilon` limits its epsilon. */
	readonly isQuery?: boolean;
	/** How contributors are selected for a round. If absent, every participant contributes. */
	readonly selection?: SelectionChoice | undefined;
	/** Returns the number of contributions that a round aims for. */
	contributors(participants: number): number;
	/** Returns the buffer of a job with buffered asynchronous rounds. */
	buffer?(participants: number): { readonly capacity: number; readonly maximumStaleness: number } | undefined;
	/** The minimum size of a cohort, if the job aggregates over a cohort tree. */
	readonly cohortSize?: number | undefined;
	/** The model that the job trains, which the node stores, shows and exports. */
	readonly model?: JobModel;
	/** The model that training starts from, if the job names one. */
	readonly start?: StartingModel | undefined;
	/** Present if the job evaluates models. */
	readonly evaluates?: Evaluated;
	/** Present if the job applies a model that members fetch with it. */
	readonly validates?: ValidatedModel | undefined;
	/**
	 * Refuses the job if its protocol would reveal too much with this many participants, or is no longer supported.
	 * @throws AlthingError `job.invalid`, `job.model_mismatch`
	 */
	requireSafe?(participants: number): void;
	/** Whether organizations may join between rounds. This requires that no state depends on the first participants. */
	readonly joinable: boolean;
	/**
	 * When the local state that a participant keeps between rounds takes effect: once its contribution is in the sum; a
	 * round later, once that sum is certified (for state that it reveals outside of sums); or regardless of the round.
	 */
	readonly siteState: "none" | "if_summed" | "if_certified" | "standing";
	/** Whether the organization with this peer id contributes records. If absent, all of them do. */
	bringsRecords?(peer: string): boolean;
	/** Whether a participant that brings no records can still compute or receive the result. Otherwise it only looks on. */
	readonly othersCompute?: boolean;
	/** Whether the node learns the number of records only in training, and applies the charter's minimum then. */
	readonly countsRecordsLate?: boolean;
	/** Whether each member names a file when it approves the job, instead of having the dataset registered. */
	readonly takesFile?: boolean;
	/** Whether the job cannot run without its submitter, which holds the labels. */
	readonly needsSubmitter?: boolean;
	/** Returns the columns that the job reads at any organization, apart from keys, or undefined if it reads all. */
	columns?(): readonly string[] | undefined;
	/** The cohorts and columns of a job in which each participant has its own schema, if it chooses any. */
	readonly choices?: ColumnChoices | undefined;
	/** Present if the participants first align their records by key. */
	readonly alignment?: Alignment;
	/** Whether the job uses a random sample of the aligned records if there are more than `alignment.fewest`. */
	readonly samplesAligned?: boolean;
	/** Whether the result is exact, so that two jobs whose inputs differ in one record reveal that record. */
	readonly isExact?: boolean;
	/** The number of analyses that the job bundles. The default is 1. */
	readonly analyses?: number;
	/** Present in an exact study or an exact default training: the fewest records or persons that its guards allow in a cell. */
	readonly smallestCell?: number;
	/** Whether the job compares codes derived from the records' keys, however well it hides them. */
	readonly comparesKeys?: boolean;
	/** How a job without an alignment normalizes keys. */
	readonly keyForms?: KeyForms;
	/** Whether a node with almost no readable keys leaves the decision to a person. The disclosure statement must say so. */
	readonly waitsForUsableKeys?: boolean;
	/** Returns how many keys others can test, at most, against the records of this peer and get an exact answer. */
	keysQueried?(peer: string): number;
	/** Derives the job's answer from the metrics of its rounds. Returns undefined until they are complete. */
	answerFrom?(
		rounds: readonly { readonly round: number; readonly evaluationLoss?: number | undefined }[],
	): object | undefined;
	/** Whether each participant has local work left after the last round. */
	readonly personalizes: boolean;
	/** Settings of the job file that are copied into the records for auditors. */
	readonly recorded: { readonly privacy: object; readonly mechanism: string; readonly model: object };
}

/** For a study and a charter that state none. DataSHIELD's default is 3. */
export const DEFAULT_SMALLEST_CELL = 10;

/** The traits of a job whose rounds aggregate all participants and keep no local state. */
export const PLAIN_ROUNDS = {
	run: "training",
	sums: "synchronous",
	contributors: (participants: number) => participants,
	joinable: false,
	siteState: "none",
	personalizes: false,
} as const;

/** Returns the protections of a job, as the audit log records them for compliance reports. */
export function protectionsOf(traits: JobTraits) {
	const secureAggregation = traits.sums !== "none" && !traits.showsContributions && !traits.showsOwnTotals;
	const safeguards: Safeguard[] = [
		...(traits.promise === undefined ? [] : ["differential_privacy" as const]),
		...(secureAggregation ? ["secure_aggregation" as const] : []),
		...(traits.safeguards ?? []),
	];
	return { secureAggregation, hidesInputs: secureAggregation || traits.hidesInputs === true, safeguards };
}

/** Returns the id of the job whose model this one evaluates or validates. */
export function findEvaluatedJob({ evaluates, validates }: JobTraits): string | undefined {
	return evaluates?.models[0]?.job ?? validates?.job;
}

/** Whether the job file allows fast rounds. The participants decide the rest (protocols/aggregation/fast/README.md). */
export function mayRunFastRounds(traits: JobTraits): boolean {
	const { sums, selection, cohortSize, showsContributions, revealsProjections, isQuery, rounds } = traits;
	// The first sum is never a fast one. A single round of training is still followed by the sum of its evaluation.
	if (sums !== "synchronous" || (isQuery && rounds === 1)) return false;
	return selection === undefined && cohortSize === undefined && !showsContributions && !revealsProjections;
}

export interface PrivacyGuarantee {
	readonly mechanism: string;
	readonly epsilon: number;
	readonly delta: number;
	/** With adaptive noise, the epsilon of the privacy filter that bounds the updates and is reported for them. */
	readonly filterEpsilon?: number;
	/** Present if the unit of privacy is the person. */
	readonly person?: PersonBounds | undefined;
	/** Whether the unit of privacy is an organization's whole contribution. Its epsilon is not one per person. */
	readonly coversOrganization?: boolean;
}

/**
 * Returns the guarantee that a job's `privacy` keys state.
 * @param bounds undefined unless the unit of privacy is the person
 */
export function guaranteeOf(
	{ mechanism, epsilon, delta, unit }: UnitChoice & Pick<PrivacyGuarantee, "mechanism" | "epsilon" | "delta">,
	bounds: PersonBounds | undefined,
): PrivacyGuarantee {
	return {
		mechanism,
		epsilon,
		delta,
		...(bounds && { person: { rowsPerPerson: bounds.rowsPerPerson, sitesPerPerson: bounds.sitesPerPerson } }),
		...(unit === "client" && { coversOrganization: true }),
	};
}

/** A trained model. It is opaque here: the technique that supplies it has a typed accessor in its own folder. */
export interface JobModel {
	/** Identifies the accessor. */
	readonly family: string;
	readonly spec: Specification;
	/** Whether there is no model until the round that evaluates it, with which the job ends. */
	readonly isFinalOnly?: true;
	/** Present if a running job records its model at once only after some rounds, and otherwise on demand. */
	readonly isRecordedAfter?: (rounds: number) => boolean;
	/** Returns the number of parameters, or an upper bound for a model that grows. */
	parameters(): number;
}

/** The parameters that a job must start from. */
export interface StartingModel {
	/** The canonical hash of the network and its parameters, as on a model card. */
	readonly hash: string;
	/** Whether noise limits what the first sums reveal about a record, even if the model was crafted to extract it. */
	readonly noised: boolean;
	/**
	 * Checks parameters from an untrusted source against the hash.
	 * @param bytes little-endian float32 values
	 * @throws AlthingError `job.other_starting_model` if they do not match
	 */
	read(bytes: Uint8Array): Float32Array;
}

/** Identifies the final global model of a job. The hash is the one on its model card. */
export interface ModelName {
	readonly job: string;
	readonly hash: string;
}

export interface Evaluated {
	/** The models to evaluate. Every participant must have them. */
	readonly models: readonly ModelName[];
	/** The peers whose noised metrics are revealed individually. */
	readonly sites: readonly string[];
}

export interface ValidatedModel {
	/** The job that trained or fitted it, and that job's dataset. */
	readonly job: string;
	readonly trainedOn: string;
	/** The hex SHA-256 and the size of the packed model. */
	readonly digest: string;
	readonly sizeBytes: number;
	/** As its training job counts them. A study's fit has none. */
	readonly parameters?: number | undefined;
	/** The peers at which only the test set is read. */
	readonly testSetsOf?: readonly string[] | undefined;
	/** Whether the fit without the test sets is applied in place of the final one. */
	readonly isSecondFit?: boolean | undefined;
}

/** How the participants find the records that they all hold. */
export interface Alignment {
	/** How keys are normalized before they are compared. */
	readonly keys: SingleKeyForms;
	/** The minimum size of the intersection. The job fails below it. */
	readonly fewest: number;
	/** The maximum number of records at one organization. */
	readonly maximumRecords: number;
	/** Whether the job states that it uses one random row of each person. */
	readonly oneRowPerPerson?: true;
}

/**
 * The maximum number of PSI exchanges in one job, including the first. A party that restarts can submit different keys
 * each time, so every exchange counts toward the key quota.
 */
export const MAX_EXCHANGES = 8;

/** One version of a trainer's code. */
export interface JobCode {
	/** The trainer's name. */
	readonly name: string;
	/** The hash of the files. */
	readonly code: string;
	/** What a job passes to the code. An approval covers all values that the code declares. */
	readonly arguments?: Readonly<Record<string, number | boolean | string>> | undefined;
}
