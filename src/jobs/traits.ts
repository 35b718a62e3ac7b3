/**
 * The properties of a job that the node acts on, called its *traits*. A technique derives them from the job's
 * specification alone. The node reads them when it admits, runs and audits the job, so that it never has to
 * test for a technique's name.
 *
 * Most jobs proceed in *rounds*. In a round, each participant computes a vector from its records, its
 * *contribution*, and secure aggregation reveals only the sum of these vectors. The round's result is
 * *certified* once a quorum of the participants has signed it. There are two variations:
 *
 * - With a *selection*, only some participants are invited to contribute to a round.
 * - A *buffered* round is asynchronous, and sums the first contributions that are ready.
 *
 * A *study* is a job that runs several statistical analyses under one approval. A *trainer* is a user's own
 * training script, which attaches to the node.
 */

import type { Safeguard } from "../audit/safeguards.ts";
import type { KeyForms, SingleKeyForms } from "../data/keys/keyForms.ts";
import type { ColumnChoices } from "./keys/columnChoices.ts";
import type { PersonBounds, UnitChoice } from "./keys/privacyUnit.ts";
import type { SelectionChoice } from "./keys/selectionChoice.ts";
import type { Specification } from "./specification.ts";

/** A condition of a program's `where`, or a dimension of its `by`, which a row meets if it is in one of the groups. */
export type RowCondition = { readonly column: string } & (
	| { readonly equals: string | number }
	| { readonly between: readonly [number, number] }
	| { readonly categories: readonly (string | number)[] }
	| { readonly edges: readonly number[] }
);

export interface JobTraits {
	/** Present if the code of the trainer is sent with the job. */
	readonly code?: JobCode | undefined;
	/** Whether a participant whose trainer fails reports the error's type and code location to the others. */
	readonly reportsErrors?: boolean;
	/** The number of rounds if none fails. */
	readonly rounds: number;
	/** Whether {@link rounds} is a maximum, because a round can finish the job (`AppliedSum.finished`). */
	readonly finishesEarly?: boolean;
	/** Whether clients show the job's phase and the time left instead of its rounds (`SumPlan.progressAt`). */
	readonly reportsProgress?: boolean;
	/**
	 * Whether every revealed sum must include all participants, so that no difference between two sums exposes
	 * one of them. Such a job has a *fixed set*, and waits for a missing participant. It cannot be `joinable`,
	 * or have a selection or a buffer.
	 */
	readonly fixedSet?: boolean;
	/**
	 * Whether the job's records also include the columns that the schema lists under `clusters`
	 * (src/data/features/clusterColumns.ts).
	 */
	readonly readsClusters?: boolean;
	/**
	 * Whether the job reads its records as unscaled codes. Each record then comes with its side of the
	 * train/test split and its *lot*, a pseudorandom number that is independent of the split.
	 */
	readonly readsSides?: boolean;
	/** Whether the job trains on the test set too (`training.records: all`). */
	readonly trainsOnAllRecords?: boolean;
	/**
	 * The columns that the job reads although the schema marks them as identifying. If there are any, a person
	 * at each participant must approve the job.
	 */
	readonly identifying?: readonly string[];
	/** The differential privacy guarantee, or undefined for a job without one. */
	readonly promise: PrivacyGuarantee | undefined;
	/** The name of the *run* in node/jobs/runs, which is the code that drives the job's protocol. */
	readonly run: string;
	/** Whether a round sums all invited participants, sums the first that are ready, or reveals no sum. */
	readonly sums: "synchronous" | "buffered" | "none";
	/** Whether a round's noise is correlated with that of earlier rounds. */
	readonly hasNoiseHistory?: boolean;
	/** Whether other participants see individual contributions. */
	readonly showsContributions?: boolean;
	/**
	 * Whether the job reveals sums both with and without each participant. Their differences reveal each
	 * participant's own totals, despite the masks.
	 */
	readonly showsOwnTotals?: boolean;
	/**
	 * Whether *input validation*, which checks the norm of each masked contribution, reveals projections of the
	 * contributions.
	 */
	readonly revealsProjections?: boolean;
	/**
	 * Whether inputs leave an organization only in secret-shared, encrypted or blinded form. Secure aggregation
	 * implies this.
	 */
	readonly hidesInputs?: boolean;
	/**
	 * Further safeguards to list in compliance reports. Differential privacy and secure aggregation follow from
	 * other traits.
	 */
	readonly safeguards?: readonly Safeguard[];
	/**
	 * Whether each participant evaluates its own model, locally and without noise, because there is no global
	 * model.
	 */
	readonly localMetrics?: boolean;
	/** Whether the job computes a statistic, so that `policy.maximumQueryEpsilon` limits its epsilon. */
	readonly isQuery?: boolean;
	/** How contributors are selected for a round. If absent, every participant contributes. */
	readonly selection?: SelectionChoice | undefined;
	/** Returns the number of contributions that a round aims for. */
	contributors(participants: number): number;
	/**
	 * For buffered rounds, returns the number of contributions that fill the buffer, and the maximum age in
	 * rounds of the model that they were computed from.
	 */
	buffer?(participants: number): { readonly capacity: number; readonly maximumStaleness: number } | undefined;
	/**
	 * Only for a stored training that summed each round over cohorts: their minimum size. A stored query or evaluation
	 * may have `aggregation.cohortSize` too, but ran as a single sum.
	 */
	readonly cohortSize?: number | undefined;
	/** The model that the job trains, which the node stores, shows and exports. */
	readonly model?: JobModel;
	/** The model that training starts from, if the job names one. */
	readonly start?: StartingModel | undefined;
	/** Present if the job evaluates models. */
	readonly evaluates?: Evaluated;
	/** Present if the job applies an existing model, which members fetch together with the job. */
	readonly validates?: ValidatedModel | undefined;
	/**
	 * Refuses the job if its protocol would reveal too much with this many participants, or is no longer supported.
	 * @throws AlthingError `job.invalid`, `job.model_mismatch`
	 */
	requireSafe?(participants: number): void;
	/**
	 * Whether organizations may join between rounds. This requires that no state depends on who the first
	 * participants were.
	 */
	readonly joinable: boolean;
	/**
	 * When a change to the private state that a participant keeps between rounds takes effect:
	 * - `none`: there is no such state.
	 * - `if_summed`: once the participant's contribution is in the sum.
	 * - `standing`: regardless of the round's outcome.
	 */
	readonly siteState: "none" | "if_summed" | "standing";
	/** Whether the organization with this peer id contributes records. If absent, all of them do. */
	bringsRecords?(peer: string): boolean;
	/**
	 * Whether a participant without records can still compute or receive the result. Otherwise it only observes
	 * the job.
	 */
	readonly othersCompute?: boolean;
	/**
	 * Whether the node learns the number of records only during training. It then applies the charter's minimum
	 * at that point.
	 */
	readonly countsRecordsLate?: boolean;
	/**
	 * Whether each member names a file when it approves the job, instead of registering a dataset beforehand.
	 */
	readonly takesFile?: boolean;
	/** Whether the job cannot run without its submitter, which holds the labels. */
	readonly needsSubmitter?: boolean;
	/** Returns the columns that the job reads at any organization, apart from keys, or undefined if it reads all. */
	columns?(): readonly string[] | undefined;
	/** What a row of the cohort must also meet to be counted. */
	readonly conditions?: readonly RowCondition[];
	/**
	 * For a job in which each participant has its own schema, the rows and columns that it selects, if it
	 * selects any.
	 */
	readonly choices?: ColumnChoices | undefined;
	/** Present if the participants first align their records by key. */
	readonly alignment?: Alignment;
	/** Whether the job uses a random sample of the aligned records if there are more than `alignment.fewest`. */
	readonly samplesAligned?: boolean;
	/**
	 * Whether a job with a {@link promise} has an exact result too, so that two jobs whose inputs differ in one record
	 * reveal that record. A job without a promise always has one.
	 */
	readonly isExact?: boolean;
	/** The number of analyses that the job bundles. The default is 1. */
	readonly analyses?: number;
	/**
	 * The fewest records or persons that the job's guards allow in a cell. It is present in a study or a
	 * default training (that of `althing train`) without noise.
	 */
	readonly smallestCell?: number;
	/** Whether the job compares codes derived from the records' keys, however well it hides them. */
	readonly comparesKeys?: boolean;
	/** How a job without an `alignment` normalizes keys. */
	readonly keyForms?: KeyForms;
	/**
	 * Whether a node that can read almost none of its keys leaves the decision on the job to a person. The
	 * others can observe that, so the disclosure statement must mention it.
	 */
	readonly waitsForUsableKeys?: boolean;
	/**
	 * Returns the maximum number of keys that others can test against this peer's records with an exact answer.
	 * They count toward the peer's *key quota*, the number of such tests per year beyond which a job needs a
	 * privacy officer's approval.
	 */
	keysQueried?(peer: string): number;
	/** Derives the job's answer from the metrics of its rounds. Returns undefined until they are complete. */
	answerFrom?(
		rounds: readonly { readonly round: number; readonly evaluationLoss?: number | undefined }[],
	): object | undefined;
	/** Whether each participant has local work left after the last round, such as fitting a personal model. */
	readonly personalizes: boolean;
	/** Settings of the job file that are copied into the records for auditors. */
	readonly recorded: { readonly privacy: object; readonly mechanism: string; readonly model: object };
}

/**
 * Applies if neither the study nor the charter sets a smallest cell. For comparison, DataSHIELD's default is
 * 3.
 */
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

/**
 * Whether the job's specification allows *fast rounds*, which skip the key exchange of secure aggregation
 * while all of the previous round's contributors stay present. Whether a given round is fast is up to the
 * participants (protocols/aggregation/fast/README.md).
 */
export function mayRunFastRounds(traits: JobTraits): boolean {
	const { sums, selection, cohortSize, showsContributions, revealsProjections, isQuery, rounds } = traits;
	// A job's first sum is never fast, which rules out a query with one round. A training with one round still
	// qualifies, because the sum of its final evaluation follows.
	if (sums !== "synchronous" || (isQuery && rounds === 1)) return false;
	return selection === undefined && cohortSize === undefined && !showsContributions && !revealsProjections;
}

/**
 * The (epsilon, delta)-differential privacy of a whole job. The *unit of privacy*, in which neighboring
 * datasets differ, is one record unless `person` or `coversOrganization` says otherwise.
 */
export interface PrivacyGuarantee {
	readonly mechanism: string;
	readonly epsilon: number;
	readonly delta: number;
	/**
	 * If the noise level adapts during training, the epsilon of the privacy filter that bounds the cost of the
	 * updates. It is also the epsilon that is reported for them.
	 */
	readonly filterEpsilon?: number;
	/** Present if the unit of privacy is a person, with all of that person's rows. */
	readonly person?: PersonBounds | undefined;
	/**
	 * Whether the unit of privacy is an organization's whole contribution (client-level privacy). The epsilon
	 * is then not a per-person epsilon.
	 */
	readonly coversOrganization?: boolean;
}

/**
 * Returns the guarantee that the `privacy` section of a job file states.
 * @param bounds the limits on one person's rows; undefined unless the unit of privacy is the person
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

/**
 * The model that a job trains. It is opaque to the node, and the technique that supplies it has a typed
 * accessor in its own folder.
 */
export interface JobModel {
	/** Identifies the accessor. */
	readonly family: string;
	readonly spec: Specification;
	/** Set if there is no model before the job's last round, which evaluates it. */
	readonly isFinalOnly?: true;
	/**
	 * Returns whether a running job records its model immediately after this many rounds. After other rounds it
	 * does so on demand. If this is absent, the model is recorded after every round.
	 */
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

/** An existing model that a job applies to the participants' records. */
export interface ValidatedModel {
	/** The id of the job that trained or fitted the model. */
	readonly job: string;
	/** The name of that job's dataset. */
	readonly trainedOn: string;
	/** The SHA-256 hash of the packed model, in hex. */
	readonly digest: string;
	/** The size of the packed model. */
	readonly sizeBytes: number;
	/**
	 * The number of parameters, as the training job counts them. Absent for a model that a study has fitted.
	 */
	readonly parameters?: number | undefined;
	/** The peers at which only the test set is read. */
	readonly testSetsOf?: readonly string[] | undefined;
	/** Whether the job applies the model that was fitted without the test sets, in place of the final one. */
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
 * The maximum number of PSI exchanges in one job, including the first. A party that restarts can submit
 * different keys each time, so every exchange counts toward the key quota.
 */
export const MAX_EXCHANGES = 8;

/** One version of a trainer's code. */
export interface JobCode {
	/** The trainer's name. */
	readonly name: string;
	/** The hash of the files. */
	readonly code: string;
	/** The values that a job passes to the code. An approval of the code covers all values that it declares. */
	readonly arguments?: Readonly<Record<string, number | boolean | string>> | undefined;
}
