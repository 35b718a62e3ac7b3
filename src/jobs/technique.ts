/**
 * The interface that every kind of job implements.
 *
 * Each organization runs one daemon, its *node*. The *members* of a federation share a *charter*, which is a
 * signed, versioned list of the members and their common rules. Each also has a *policy*: its own rules for
 * the jobs that it accepts. A *job* is one training, query or other joint computation, and its *participants*
 * are the members that take part in it. A *technique* defines one kind of job, such as training or private
 * set intersection (PSI).
 *
 * The node calls a technique at each stage of a job's life:
 *
 * 1. Submit. `schema`, `validated`, `proposed` and `resolved` turn a job file into the complete specification
 *    that the submitter signs.
 * 2. Accept. Each member uses `traits`, `disclosure` and `unfit` to decide whether it takes part.
 * 3. Plan. `plan` and `jobPlan` derive the encoding, the noise and the privacy cost from the job and its
 *    participants.
 * 4. Run. The functions from `workerTasks` compute on the local records.
 * 5. Present. `present` and `reporting` describe the result.
 *
 * No server hands out the plan. Every participant derives the job's hash, traits and plan for itself, so
 * these must be deterministic functions of their arguments.
 *
 * Techniques are listed in src/catalog/allTechniques.ts, and CONTRIBUTING.md explains how to add one.
 */

import type { z } from "zod";
import type { DatasetSchema } from "../data/schema.ts";
import type { Disclosure } from "./disclosure.ts";
import type { Effort } from "./effort.ts";
import type { JobCache } from "./jobCache.ts";
import type { JobPlan } from "./jobPlan.ts";
import type { SampleHelpers } from "./kernel/sharedSums.ts";
import type { OwnRecords, Unfit } from "./ownRecords.ts";
import type { PartedModel } from "./partedModel.ts";
import type { Participation } from "./participation.ts";
import type { JobOutcome, Presentation } from "./results/presentation.ts";
import type { Reporting } from "./results/reporting.ts";
import type { Specification } from "./specification.ts";
import type { JobTraits } from "./traits.ts";

/**
 * @typeParam Submitted - the job as it is written in its file
 * @typeParam Resolved - the job with its dataset schema (the public definition of the columns, their bounds
 *   and their categories) filled in. This is the form that organizations sign and accept.
 * @typeParam Plan - plain data that is derived from the job and its participants
 */
export interface Technique<
	Submitted extends Specification = Specification,
	Resolved extends Specification = Submitted,
	Plan = unknown,
> {
	/** The value of `technique` in job files, and in `policy.techniques`. */
	readonly name: string;
	/** The name to display. By default it is derived from {@link name}. */
	readonly title?: string;
	/**
	 * Restricts the technique to jobs with one of these values of `model.kind`. Several techniques can share a
	 * name, and the one without this list runs all other jobs of that name.
	 */
	readonly modelKinds?: readonly string[];
	/** Set if jobs run at a single organization and are not announced to the federation. */
	readonly alone?: true;
	/** Set if jobs train a model in rounds, so that they can be forecast and simulated. */
	readonly trains?: true;
	/**
	 * Set if jobs are reported to MLflow. They must have the `model` and `training` sections of a training job.
	 */
	readonly tracked?: true;
	/**
	 * Set if every job compares *keys*, the identifiers by which organizations match their records. The CLI
	 * then checks the local keys before it submits a job.
	 */
	readonly alwaysComparesKeys?: true;
	/** The syntax of the technique's job files. */
	readonly schema: z.ZodType<Submitted>;
	/**
	 * The alternatives that {@link schema} chooses between, by title. They are needed only if the generator of
	 * the reference pages cannot find their options in `schema` itself.
	 */
	readonly forms?: Readonly<Record<string, z.ZodType>>;
	/**
	 * Checks the rules that involve several options of the job file, and returns the job.
	 * @param where the name of the job in error messages
	 * @throws AlthingError `job.invalid`
	 */
	validated(spec: Submitted, where: string): Submitted;
	/**
	 * Refuses a new job with an option that {@link schema} reads only because stored jobs may have it.
	 * @param where the name of the job in error messages
	 * @throws AlthingError `job.invalid`
	 */
	refuseRemovedOptions?(spec: Submitted, where: string): void;
	/**
	 * Fills in the defaults that only new jobs get. A signed job is resolved again whenever it is loaded, so a
	 * new default in {@link resolved} would change jobs that are already signed.
	 * @param smallestCell the fewest records that the charter allows in a cell of an exact result, if it sets a
	 *   minimum
	 */
	proposed?(
		spec: Submitted,

		smallestCell?: number,
	): Submitted;
	/**
	 * Fills in what the job file leaves out, above all the dataset schema.
	 * @param own this organization's schema of the dataset, which is used if the submitter gave none
	 * @throws AlthingError `job.unknown_data`, `job.model_mismatch`
	 */
	resolved(spec: Submitted, own: DatasetSchema | undefined): Resolved;
	/**
	 * Returns the SHA-256 hash of the job's canonical encoding, under a domain separation label that is unique
	 * to this technique.
	 */
	hash(spec: Resolved): Uint8Array;
	/** Returns the properties of a job that are cheap to compute and do not depend on its participants. */
	traits(spec: Resolved): JobTraits;
	/**
	 * Returns the technique's part of the *disclosure statement*, which lists what the job reveals about
	 * records, to whom, and under which assumptions. Callers use `disclosureOf` in src/catalog/techniques.ts,
	 * which completes it.
	 */
	disclosure(spec: Resolved): Disclosure;
	/**
	 * Returns the answer as clients receive it: without its small counts, and with the warnings that follow from its
	 * numbers. The participants do not sign it, so it may differ between builds. The result must depend on the
	 * arguments only. A study also gets its `comparisons` with the studies that were shown before it.
	 */
	showAnswer?(spec: Resolved, answer: object, comparisons?: object): object;
	/**
	 * Describes the job's main settings and its result for people. If this method is absent, clients list every
	 * field of the answer. Every role that may see the job sees this description, so it must depend on the
	 * arguments only.
	 */
	present?(spec: Resolved, outcome: JobOutcome): Presentation;
	/**
	 * Loads the code that builds the figures and the CSV table of the job's reports. If this method is absent,
	 * the CSV file lists every field of the answer.
	 */
	reporting?(): Promise<Reporting<Resolved>>;
	/**
	 * Loads the model of a completed job if the model is split by columns, so that each organization scores its
	 * own columns with its own part.
	 * @param job the job in the JSON form that clients receive
	 */
	partedModel?(job: { readonly spec: object; readonly answer: object }): Promise<PartedModel>;
	/**
	 * Calibrates the noise and does any other planning that can take seconds. Call it on a worker thread.
	 * @throws AlthingError if the job cannot run with these participants
	 */
	plan(spec: Resolved, who: Participation): Plan;
	/**
	 * Completes the plan with the parts that are cheap to compute, in the form that the node uses for all
	 * techniques.
	 * @param plan the result of {@link plan} for the same job and participants
	 */
	jobPlan(spec: Resolved, who: Participation, plan: Plan): JobPlan;
	/**
	 * Predicts from public facts whether the result will be of little use, before any privacy budget is spent.
	 * Returns one warning for each problem. It runs on the event loop, so it must be cheap.
	 * @param plan the result of {@link plan} for all members
	 * @param units the expected number of records at all participants together. If the schema names a column
	 *   that identifies persons, it is the number of persons.
	 */
	foresee?(spec: Resolved, plan: Plan, units: number): readonly string[];
	/** Present if several protocols can run the same job. */
	readonly protocols?: Protocols<Resolved>;
	/** Returns the reason why this organization's dataset does not fit the job, if there is one. */
	unfit(spec: Resolved, own: OwnRecords): Unfit | undefined;
	/**
	 * Loads the functions that worker threads run for this technique. Only worker threads call it.
	 * @param cache keeps a job's state from one task to the next
	 * @param helpers the threads that may share a large sample
	 */
	workerTasks(cache: JobCache, helpers?: SampleHelpers): Promise<object>;
}

/** The cryptographic protocols that can run a technique's jobs, and the means to choose between them. */
export interface Protocols<Resolved> {
	/** The values of `protocol` in job files. */
	readonly names: readonly string[];
	/** Other accepted values of `protocol`, each mapped to its canonical name. */
	readonly aliases?: ReadonlyMap<unknown, string>;
	/** The default of `protocol`: one of the names, or `automatic` (src/catalog/protocolChoice.ts). */
	readonly whenAbsent: string;
	/** Returns a reason not to choose the job's protocol for these participants, even though it would work. */
	inadvisable?(spec: Resolved, who: Participation): string | undefined;
	/**
	 * Estimates the cost of the job under its protocol. It may run benchmarks, so call it on a worker thread.
	 * @param records the number of records in the largest dataset
	 */
	effort(spec: Resolved, who: Participation, records: number): Promise<Effort>;
}
