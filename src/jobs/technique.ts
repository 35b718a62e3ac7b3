/**
 * What a technique is to everything around it: the keys of its job files, and what follows from them for all
 * participants alike. A value, listed in allTechniques.ts; nothing else goes by a technique's name. CONTRIBUTING.md
 * says how to add one.
 */

import type { z } from "zod";
import type { Dataset, Floats } from "../data/dataset.ts";
import type { KeyForms, SingleKeyForms } from "../data/keys/keyForms.ts";
import type { DatasetSchema } from "../data/schema.ts";
import type { SplitDataset } from "../data/split/partition.ts";
import type { TallyShape } from "../learning/measures/tally.ts";
import type { BackendName } from "../learning/trainer.ts";
import type { ChargeView } from "../privacy/budget/charges.ts";
import type { ModelName } from "../techniques/evaluation/request.ts";
import type { Dimension, FederatedQuery } from "../techniques/queries/spec.ts";
import type { ResolvedJobSpec } from "../techniques/training/job/jobSpec.ts";
import type { StartingModel } from "../techniques/training/job/startingModel.ts";
import type { TrainingPlan } from "../techniques/training/plan/plan.ts";
import type { SelectionChoice } from "../techniques/training/selection/selectionChoice.ts";
import type { ResolvedTreeJob } from "../techniques/trees/job/treeJob.ts";
import type { ContributionFacts, RoundCharge } from "./charges.ts";
import type { Disclosure } from "./disclosure.ts";
import type { Effort } from "./effort.ts";
import type { JobCache } from "./jobCache.ts";
import type { Participation } from "./participation.ts";

/** Of a job, whatever its technique: the keys that every job file has. */
export interface Specification {
	readonly name: string;
	readonly technique: string;
	readonly description?: string | undefined;
	readonly data: {
		/** Name under which every organization registered its own records. */
		readonly set: string;
		/** Of all participants' records; absent where each has columns of its own. */
		readonly description?: DatasetSchema | undefined;
	};
	readonly aggregation: {
		readonly minimumSurvivors?: number | undefined;
		readonly phaseTimeoutMs: number;
		readonly contributionTimeoutMs?: number | undefined;
	};
}

/**
 * @typeParam Submitted - as a job file says it
 * @typeParam Resolved - with its data description filled in: what every organization signs
 * @typeParam Plan - plain data that follows from it and its participants
 */
export interface Technique<
	Submitted extends Specification = Specification,
	Resolved extends Specification = Submitted,
	Plan = unknown,
> {
	/** In job files, and in organizations' policies. */
	readonly name: string;
	/** It carries out the jobs of that name whose `model.kind` is one of these; one without this list takes the rest. */
	readonly modelKinds?: readonly string[];
	/** Its jobs run at one organization, and nobody else hears of them: their traits name a run of that kind. */
	readonly alone?: true;
	readonly schema: z.ZodType<Submitted>;
	/**
	 * Rules between keys.
	 * @param where names the job in errors
	 * @throws AlthingError `job.invalid`
	 */
	validated(spec: Submitted, where: string): Submitted;
	/**
	 * What a job is proposed as whose file asks for something that has been replaced since; undefined for all others.
	 * @param where names the job in errors
	 * @throws AlthingError `job.invalid` where nothing like it is left
	 */
	replaced?(spec: Submitted, where: string): Replaced<Submitted> | undefined;
	/**
	 * Fills in the defaults that only new jobs get. Signed jobs are resolved again whenever they are loaded, so a default
	 * in {@link resolved} would change them.
	 */
	proposed?(spec: Submitted): Submitted;
	/**
	 * Fills in what is not in the file, the description of the records above all.
	 * @param own this organization's description of the set, for a submitter who left it out
	 * @throws AlthingError `job.unknown_data`, `job.model_mismatch`
	 */
	resolved(spec: Submitted, own: DatasetSchema | undefined): Resolved;
	/** SHA-256 of the canonical encoding, in a domain of the technique's own. */
	hash(spec: Resolved): Uint8Array;
	/** What can be told at once. */
	traits(spec: Resolved): JobTraits;
	/** What the job reveals about records. Callers use `disclosureOf` in techniques.ts. */
	disclosure(spec: Resolved): Disclosure;
	/**
	 * Sizes noise and all that may take seconds: not for a thread that serves others.
	 * @throws AlthingError when the job cannot be run with these participants
	 */
	plan(spec: Resolved, who: Participation): Plan;
	/** The rest. @param plan of the same specification and participants */
	jobPlan(spec: Resolved, who: Participation, plan: Plan): JobPlan;
	/** Where one job could be carried out in several ways. */
	readonly protocols?: Protocols<Resolved>;
	/** Why this organization's records are none for the job. */
	unfit(spec: Resolved, own: OwnRecords): Unfit | undefined;
	/** Codes of its errors that are a job's own doing and the same at every participant: they end the job, not the node. */
	readonly endedBy?: readonly string[];
	/**
	 * What a worker thread does for the technique's jobs, function by function; loaded there alone.
	 * @param sites for what a job is to find again at its next task
	 */
	workerTasks(sites: JobCache): Promise<object>;
}

export interface Protocols<Resolved> {
	/** As `protocol` has them in job files. */
	readonly names: readonly string[];
	/** What a file without that key means: one of the names, or `automatic` (protocolChoice.ts). */
	readonly whenAbsent: string;
	/** Why nobody should choose it for these participants, though it could carry the job out. */
	inadvisable?(spec: Resolved, who: Participation): string | undefined;
	/**
	 * What the job takes under the protocol that it names. Measures what it does not know; not for a thread that serves
	 * others.
	 * @param records of the largest organization
	 */
	effort(spec: Resolved, who: Participation, records: number): Promise<Effort>;
}

export interface Replaced<Submitted> {
	readonly spec: Submitted;
	/** For whoever proposes the job. */
	readonly note: string;
}

export interface JobTraits {
	/** If all goes well. */
	readonly rounds: number;
	/** What the job promises each record; none for a job without privacy. */
	readonly promise: PrivacyGuarantee | undefined;
	/** Which of the runs in node/jobs/runs carries it out. */
	readonly run: string;
	/** What a round adds up: the vectors of all that are asked, or of whoever is ready; none where no sum is opened. */
	readonly sums: "synchronous" | "buffered" | "none";
	/** The others see each contribution by itself, beside the sum. */
	readonly showsContributions?: boolean;
	/** Who is asked to contribute to a round; everybody where absent. */
	readonly selection?: SelectionChoice | undefined;
	/** Contributions that a round is for, of so many participants. */
	contributors(participants: number): number;
	/** The buffer of a job with buffered rounds. */
	buffer?(participants: number): { readonly capacity: number; readonly maximumStaleness: number } | undefined;
	/** Rounds over a tree: fewest in a cohort. */
	readonly cohortSize?: number | undefined;
	/** The one model that is trained, which is stored, shown and exported; absent where there is none. */
	readonly model?: { readonly spec: ResolvedJobSpec | ResolvedTreeJob; parameters(): number };
	/** The model that it goes on from, where it names one. */
	readonly start?: StartingModel | undefined;
	/** Of a job that measures models. */
	readonly evaluates?: Evaluated;
	/**
	 * Refuses a job whose protocol would tell too much of what a participant sends, when there are so many, or is none
	 * of this version's.
	 * @throws AlthingError `job.invalid`, `job.model_mismatch`
	 */
	requireSafe?(participants: number): void;
	/** Whether organizations may join between its rounds: nothing of it is bound to who began it. */
	readonly joinable: boolean;
	/**
	 * What a site keeps for itself between rounds counts if it is in the sum; or a round later, when that is certified,
	 * for what the site shows outside of sums; or whatever becomes of the round.
	 */
	readonly siteState: "none" | "if_summed" | "if_certified" | "standing";
	/** Whether an organization takes part with records of its own; every one does where absent. @param peer its id */
	bringsRecords?(peer: string): boolean;
	/** The only columns that it reads beside keys, of whichever organization; undefined where it reads all. */
	columns?(): readonly string[] | undefined;
	/** Records are put in one order with those of the other organizations first; absent where each has its own. */
	readonly alignment?: Alignment;
	/** Its result is exact: whoever asks twice, once with a record more, sees what that record is. */
	readonly isExact?: boolean;
	/** It compares codes that follow from the keys of the records, however well they are hidden. */
	readonly comparesKeys?: boolean;
	/** How a job without an alignment reads keys. */
	readonly keyForms?: KeyForms;
	/** A node whose keys are nearly all unreadable leaves the job to a person. The disclosure statement must say so. */
	readonly waitsForUsableKeys?: boolean;
	/**
	 * Most keys that other organizations can test against this organization's records, with an exact answer.
	 * @param peer its id
	 */
	keysQueried?(peer: string): number;
	/** The answer of a job that reports on its rounds' metrics; undefined until they are all there. */
	answerFrom?(
		rounds: readonly { readonly round: number; readonly evaluationLoss?: number | undefined }[],
	): object | undefined;
	/** Whether something of the site's own is left to be done when the rounds are over. */
	readonly personalizes: boolean;
	/** As the job's file has them, for the records an auditor reads. */
	readonly recorded: { readonly privacy: object; readonly mechanism: string; readonly model: object };
}

interface Evaluated {
	/** Every participant must have them. */
	readonly models: readonly ModelName[];
	/** Peers whose own noised figures are told. */
	readonly sites: readonly string[];
}

/** Which records of several organizations are the same. */
export interface Alignment {
	/** How keys are written before they are compared. */
	readonly keys: SingleKeyForms;
	/** With fewer common records the job ends. */
	readonly fewest: number;
	/** No organization has more. */
	readonly maximumRecords: number;
}

/** Of a technique whose rounds ask everybody at once, and leave nothing behind. */
export const PLAIN_ROUNDS = {
	run: "training",
	sums: "synchronous",
	contributors: (participants: number) => participants,
	joinable: false,
	siteState: "none",
	personalizes: false,
} as const;

export interface PrivacyGuarantee {
	readonly mechanism: string;
	readonly epsilon: number;
	readonly delta: number;
	/** Adaptive noise: the epsilon of the filter that the updates stay within, and are stated by. */
	readonly filterEpsilon?: number;
}

/** What the node needs to know of a job for certain participants, the same at every organization. */
export interface JobPlan {
	/** That the protocol runs: those of {@link JobTraits}, and one more if the job evaluates its final model. */
	readonly rounds: number;
	/** All that participants must agree on beyond the common state: part of every session id. */
	readonly hash: Uint8Array;
	/** What the technique planned: plain data, for {@link LocalJob}. */
	readonly planned: unknown;
	/** What a site charges its own ledger before its contribution to a round leaves. */
	charges(facts: ContributionFacts): readonly RoundCharge[];
	/** All rounds together, for whoever decides whether the job fits a budget. */
	readonly total: readonly Omit<RoundCharge, "extraDelta">[];
	/** An estimate from above of the memory that the job takes at one site. */
	footprintBytes(facts: FootprintFacts): number;
	/** Of the largest message that every participant must take at once: an update, or the model that it changes. */
	readonly messageBytes: number;
	/** How records that do not fit in memory are read for it. */
	readonly passes: Passes;
	/** Parameters of the mechanism that a round ran, for the records an auditor reads. @param charges that paid for it */
	mechanism(round: number, charges: readonly ChargeView[]): object;
}

/** Records of one site, and who takes part in a sum. */
export interface FootprintFacts {
	/** Features of a record here. */
	readonly columns: number;
	/** Training and held-out records of this site. */
	readonly rows: number;
	readonly participants: number;
}

/** A pass over all records gives a query's exact sums, or batches and sums for rounds of training. */
export type Passes =
	| { readonly kind: "sums"; readonly query: FederatedQuery }
	| { readonly kind: "rounds"; readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan }
	| { readonly kind: "histograms"; readonly spec: ResolvedTreeJob }
	| ({ readonly kind: "tally"; readonly shape: TallyShape; readonly by: Dimension | undefined } & Evaluated)
	/** Nothing but the keys of records is read. */
	| { readonly kind: "keys" }
	| { readonly kind: "none"; readonly because: string };

/** A registered data set of this organization. Its numbers of records are public ones, at least what there is. */
export interface OwnRecords {
	readonly trainingRows: number;
	readonly heldOutRows: number;
	readonly description: DatasetSchema;
	/** Names of the feature columns in its file. */
	readonly columns?: readonly string[];
	/** Whether this organization submitted the job. */
	readonly submitted: boolean;
	/** This organization's id. */
	readonly peer?: string;
}

export interface Unfit {
	readonly code: string;
	readonly reason: string;
}

/** All a worker needs to take up a job, so that a fresh worker can replace a crashed one: plain data. */
export interface LocalJob<Spec extends Specification = Specification, Plan = unknown> {
	readonly jobId: string;
	readonly spec: Spec;
	/** Planned once, by whichever worker was asked to. */
	readonly plan: Plan;
	/** Hex; names the plan among those that the job has when organizations join it. */
	readonly planHash: string;
	readonly description: DatasetSchema;
	/** The organization's records; absent where they are read in passes, and for tasks that need none. */
	readonly records?: LocalRecords | undefined;
	/** Whether this organization submitted the job. */
	readonly submitted: boolean;
	/** 32-byte key of the split between training and held-out records; this site's secret. */
	readonly splitKey: Uint8Array;
	readonly backend: BackendName;
	readonly threads: number;
}

/** Records in memory: both parts as a model takes them, or all as they were read, for a job that is no training. */
export type LocalRecords =
	| ({
			readonly kind: "parts";
			/** Correlated noise: place of each training record in the cycle, where it does not follow from its features. */
			readonly slots?: Uint32Array | undefined;
	  } & SplitDataset)
	| {
			readonly kind: "whole";
			readonly dataset: Dataset<Floats>;
			/** Of their order, where they are in one with other organizations': equal where all have the same; 32 bytes. */
			readonly digest?: Uint8Array;
	  };

/** What a task comes to, plain data, and the buffers to be moved with it. */
export interface LocalOutcome<Result> {
	readonly result: Result;
	readonly transfer?: readonly ArrayBuffer[];
}
