/**
 * The contract between a technique and the rest of Althing: the schema of its job files, and everything that all
 * participants derive from a job in the same way. Techniques are listed in src/catalog/allTechniques.ts, and
 * CONTRIBUTING.md explains how to add one.
 */

import type { z } from "zod";
import type { DatasetSchema } from "../data/schema.ts";
import type { JobCapability } from "./capabilities.ts";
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
 * @typeParam Submitted - the job as written in its file
 * @typeParam Resolved - the job with its dataset schema filled in, which every organization signs
 * @typeParam Plan - plain data derived from the job and its participants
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
	/** Restricts it to jobs with one of these values of `model.kind`. Its namesake without a list runs the other jobs. */
	readonly modelKinds?: readonly string[];
	/** Its jobs run at a single organization and are not announced to the federation. */
	readonly alone?: true;
	/** Its jobs train a model in rounds, so they can be forecast and simulated. */
	readonly trains?: true;
	/** Its jobs are reported to MLflow. They must have the `model` and `training` sections of a training job. */
	readonly tracked?: true;
	/** All its jobs compare keys, so the CLI checks the local keys before it submits one. */
	readonly alwaysComparesKeys?: true;
	readonly schema: z.ZodType<Submitted>;
	/** The schemas that {@link schema} chooses between, by title, if it hides their keys from the generated reference. */
	readonly forms?: Readonly<Record<string, z.ZodType>>;
	/**
	 * Checks the rules that involve several keys.
	 * @param where names the job in errors
	 * @throws AlthingError `job.invalid`
	 */
	validated(spec: Submitted, where: string): Submitted;
	/**
	 * Maps retired options to their replacements. Returns undefined if the job uses none.
	 * @param where names the job in errors
	 * @param own this organization's schema of the dataset, if it is known
	 * @throws AlthingError `job.invalid` if an option has no replacement
	 */
	replaced?(spec: Submitted, where: string, own?: DatasetSchema): Replaced<Submitted> | undefined;
	/**
	 * Fills in the defaults that only new jobs get. Signed jobs are resolved again whenever they are loaded, so a default
	 * in {@link resolved} would change them.
	 * @param allSupport whether no member is known to lack a capability. A default should not shut a member out, but
	 *   any member can make this false, so no guarantee may depend on it, and a guard only with {@link olderGuards}
	 * @param smallestCell the charter's, if it states one
	 */
	proposed?(
		spec: Submitted,
		allSupport: (capability: JobCapability) => boolean,
		smallestCell?: number,
	): Submitted;
	/** Says so if a job guards records less well than it could. Its submitter and every approver are told. */
	olderGuards?(spec: Submitted | Resolved): OlderGuards | undefined;
	/**
	 * Fills in what the file leaves out, above all the dataset schema.
	 * @param own this organization's schema of the dataset, used if the submitter gave none
	 * @throws AlthingError `job.unknown_data`, `job.model_mismatch`
	 */
	resolved(spec: Submitted, own: DatasetSchema | undefined): Resolved;
	/** Returns the SHA-256 hash of the canonical encoding, under a domain separation label of this technique. */
	hash(spec: Resolved): Uint8Array;
	/** Returns the properties of a job that are cheap to compute and do not depend on its participants. */
	traits(spec: Resolved): JobTraits;
	/** Returns the capabilities that a member needs to run the job. Without it, every build of the protocol version can. */
	capabilities?(spec: Resolved): readonly JobCapability[];
	/** States what the job reveals about records. Callers use `disclosureOf` in src/catalog/techniques.ts. */
	disclosure(spec: Resolved): Disclosure;
	/**
	 * Returns the answer as clients get it, with the warnings that follow from its numbers. Those are not certified, so
	 * their words may differ between builds. It must depend on its arguments only.
	 */
	showAnswer?(spec: Resolved, answer: object): object;
	/**
	 * Presents the job's main settings and its result to people. Without it, clients list every field of the answer.
	 * Every role that may see the job sees this, so it must depend on its arguments only.
	 */
	present?(spec: Resolved, outcome: JobOutcome): Presentation;
	/** Loads the figures and the CSV table of its reports. Without it, the CSV lists every field of the answer. */
	reporting?(): Promise<Reporting<Resolved>>;
	/**
	 * Loads the model of a completed job, if each organization scores its own columns with a part of it.
	 * @param job as JSON, as clients get it
	 */
	partedModel?(job: { readonly spec: object; readonly answer: object }): Promise<PartedModel>;
	/**
	 * Calibrates the noise and does any other planning that can take seconds. Call it on a worker thread.
	 * @throws AlthingError if the job cannot run with these participants
	 */
	plan(spec: Resolved, who: Participation): Plan;
	/**
	 * Completes the plan with the parts that are cheap to compute.
	 * @param plan the result of {@link plan} for the same job and participants
	 */
	jobPlan(spec: Resolved, who: Participation, plan: Plan): JobPlan;
	/**
	 * Predicts from public facts where the result will be of little use, before any budget is spent. Returns one warning
	 * for each such case. It runs on the event loop, so it must be cheap.
	 * @param plan the result of {@link plan} for all members
	 * @param units the expected number of records at all participants together, or of persons if the schema names one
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
	 * @param records the size of the largest dataset
	 */
	effort(spec: Resolved, who: Participation, records: number): Promise<Effort>;
}

/** A job whose retired options have been replaced. */
export interface Replaced<Submitted> {
	readonly spec: Submitted;
	/** A notice for the submitter. */
	readonly note: string;
}

export interface OlderGuards {
	/** What all members need for the newest guards. */
	readonly capability: JobCapability;
	/** What the job reveals without them, in whole sentences. */
	readonly loss: string;
	/** How a job file requires them. */
	readonly remedy: string;
}
