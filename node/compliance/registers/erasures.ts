/** Erasure: withdraws a dataset from all use, and retrains the affected jobs without it. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { type AffectedJob, affectedJobs, erasureRecords } from "#src/compliance/registers/erasure.ts";
import type { History } from "#src/compliance/registers/history.ts";
import { NO_RECIPIENT } from "#src/jobs/keys/recipientKey.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Erased, ErasureView, Retraining } from "../../api/compliance/registers.ts";
import type { JobDetail, JobSummary } from "../../api/jobs/jobs.ts";
import type { SiteCurves } from "../../curves/siteCurves.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { Trainers } from "../../trainers/trainers.ts";
import { completedDescent } from "./descent.ts";

export interface ErasuresOptions {
	readonly store: Store;
	readonly datasets: Pick<Datasets, "get" | "latest" | "list" | "remove" | "eraseSamples">;
	readonly jobs: Pick<AllJobs, "abort" | "abortable" | "check" | "list" | "show" | "submit" | "using">;
	readonly trainers: Pick<Trainers, "eraseLogs">;
	readonly curves: Pick<SiteCurves, "erase">;
	/** The system service's copies of data files. Both methods throw AlthingError `compliance.copy_remains`. */
	readonly serviceCopies?: {
		requireUnshared(erased: readonly string[]): Promise<void>;
		requireEmptied(): Promise<void>;
	};
}

/** A retraining that passed every check and is about to be proposed. Without `start` it starts from random parameters. */
export interface CheckedRetraining {
	readonly job: string;
	readonly dataset: string;
	readonly start: string | undefined;
}

type Reach = Pick<ErasureView, "removes" | "shared" | "stops" | "jobs"> & { readonly retrainable: string[] };

/**
 * A fingerprint reveals the exact number of records, so it stays in the encrypted store and out of the log.
 */
const withdrawnSchema = z.strictObject({ content: z.string() });
export const WITHDRAWN_RECORDS = defineCollection("withdrawn-records", withdrawnSchema, "keep");

export class Erasures {
	readonly #options: ErasuresOptions;
	readonly #withdrawn: Collection<z.infer<typeof withdrawnSchema>>;

	constructor(options: ErasuresOptions) {
		this.#options = options;
		this.#withdrawn = options.store.collection(WITHDRAWN_RECORDS);
	}

	/** Returns the jobs affected by any dataset that was ever registered under this name. */
	async affected(dataset: string): Promise<AffectedJob[]> {
		return affectedJobs(await completedDescent(this.#options.store), dataset);
	}

	/** Returns what {@link erase} would do now, and the affected jobs that {@link retrain} would consider. */
	async reach(dataset: string): Promise<Reach> {
		const { store, jobs } = this.#options;
		const history = await completedDescent(store);
		const removes = await this.#inAccountOf(dataset, history);

		const abortable = this.#abortable([dataset, ...removes]);
		// A node outside any federation refuses to list jobs unless it has some.
		const stops = (abortable.length === 0 ? [] : await jobs.list())
			.filter(({ id }) => abortable.includes(id))
			.map(({ id, name }) => ({ job: id, name }));

		const affected = affectedJobs(history, dataset);
		const withdrawn = new Set(
			erasureRecords(history).flatMap((erasure) => erasure.jobs.map(({ job }) => job)),
		);
		// Local queries and tuning runs are affected too, but are no jobs that could be proposed again.
		const isJob = (id: string) => jobs.using(history.jobs.get(id)?.dataset ?? "").includes(id);
		const retrainable = affected
			.filter((one) => withdrawn.has(one.job) && !isReplaced(one) && isJob(one.job))
			.map(({ job }) => job);

		return { removes, shared: this.#withOtherRecords(dataset, removes), stops, jobs: affected, retrainable };
	}

	/**
	 * Withdraws a dataset and stops its jobs. Safe to repeat after a crash. The source data and models are not
	 * deleted.
	 * @param shared also withdraw datasets of the same account that hold other records
	 * @throws AlthingError `compliance.shared_budget`, before anything is changed, or `compliance.copy_remains`
	 */
	async erase(
		dataset: string,
		reference: string | undefined,
		context: CallContext,
		shared = false,
	): Promise<Erased> {
		const { store, datasets, trainers, curves, serviceCopies } = this.#options;
		const history = await completedDescent(store);
		const removed = await this.#inAccountOf(dataset, history);
		if (!shared) this.#requireCopies(dataset, removed);
		await serviceCopies?.requireUnshared([dataset, ...removed]);
		for (const name of removed) {
			const { content, addedAt } = datasets.get(name) ?? {};
			if (content !== undefined) await this.#withdrawn.put(`${name}/${addedAt}`, { content });
			await datasets.remove({ name }, context);
		}
		const stopped: string[] = [];
		for (const job of this.#abortable([dataset, ...removed]))
			if (await this.#stop(job, context)) stopped.push(job);
		await datasets.eraseSamples({ dataset, account: history.accountOf(dataset) });
		// Any trainer may have read the same file, whatever dataset it is registered for.
		await trainers.eraseLogs();
		await curves.erase(stopped);
		// The registers and the dashboard take the entry below to mean that the erasure is complete.
		await serviceCopies?.requireEmptied();
		// Logged last, so that every read of these records has an earlier entry.
		await store.audit.append({
			type: "erasure.ordered",
			actor: actorOf(context.caller),
			dataset,
			facts: { reference },
		});
		return { removed, stopped, jobs: await this.affected(dataset) };
	}

	/**
	 * Proposes an affected job again, and charges it like any job. This organization contributes the dataset
	 * that is currently registered under the same name. If there is none, it refuses and the others train
	 * without it, if they are enough.
	 * @throws AlthingError `compliance.not_affected`, `compliance.already_retrained`,
	 *   `compliance.same_records`, `compliance.affected_start`, `compliance.cannot_retrain`, and the errors of submitting a job
	 */
	async retrain(
		retraining: Retraining,
		context: CallContext,
		authorize?: (checked: CheckedRetraining) => Promise<void>,
	): Promise<{ job: JobSummary & Pick<JobDetail, "notices">; withOwnRecords: boolean }> {
		const { store, datasets, jobs } = this.#options;
		const { id, spec } = await jobs.show({ job: retraining.job });
		const history = await completedDescent(store);
		const affected = erasureRecords(history).flatMap((erasure) => erasure.jobs);
		requireRetrainable(id, affected);
		const { dataset = "", start: before } = history.jobs.get(id)!;
		const own = datasets.get(dataset);
		if ((await this.#withdrawn.list()).some(({ content }) => content === own?.content))
			throw new AlthingError(
				"compliance.same_records",
				`Dataset ${dataset} contains exactly the records that were withdrawn. Remove it, and add a file without the records to be erased.`,
				{ dataset },
			);
		const start =
			retraining.start === "random"
				? undefined
				: (retraining.start ?? replacementOf(before, history, affected));
		requireUnaffected(start, history, affected);
		// The first proposal's date may have passed.
		const { expires: _, ...repeated } = start === before ? spec : startingFrom(spec, start);
		// An organization that has withdrawn its records asks the others to retrain, and does not want their model.
		const isWithdrawn = own === undefined && repeated.technique === "federated_learning";
		const again = isWithdrawn ? { ...repeated, recipient: NO_RECIPIENT } : repeated;
		const { cannotRun } = await jobs.check({ file: JSON.stringify(again) }, context);
		if (cannotRun !== undefined) throw cannotRetrain(cannotRun.message, dataset, own !== undefined);
		await authorize?.({ job: id, dataset, start });
		const job = await jobs.submit({ spec: again }, context);
		await store.audit.append({
			type: "erasure.retraining",
			actor: actorOf(context.caller),
			job: job.id,
			dataset,
			facts: { replaces: id },
		});
		return { job, withOwnRecords: own !== undefined };
	}

	/** Returns the registered datasets that share a dataset's budget account. */
	async #inAccountOf(dataset: string, history: History): Promise<string[]> {
		const names = (await this.#options.datasets.list()).map(({ name }) => name);
		return names.filter((name) => history.accountOf(name) === history.accountOf(dataset));
	}

	#abortable(datasets: readonly string[]): string[] {
		return [...new Set(datasets)].flatMap((name) => this.#options.jobs.abortable(name));
	}

	/**
	 * Returns those of `names` whose records differ from a dataset's. An overlap estimate, a delivery or an
	 * operator's choice can put other people's records in the same account.
	 */
	#withOtherRecords(dataset: string, names: readonly string[]): string[] {
		const { datasets } = this.#options;
		const named = datasets.latest(dataset);
		return names.filter((name) => {
			const other = datasets.get(name);
			const isJoined = [named, other].some(
				(one) => one?.overlaps !== undefined || one?.budgetChosen || one?.deliveries,
			);
			return isJoined && other?.content !== named?.content;
		});
	}

	/** Refuses an erasure that would also remove other records, because a stopped job cannot be resumed. */
	#requireCopies(dataset: string, names: readonly string[]): void {
		const others = this.#withOtherRecords(dataset, names);
		if (others.length === 0) return;
		throw new AlthingError(
			"compliance.shared_budget",
			`Dataset ${dataset} shares its privacy budget with ${others.join(", ")}, whose records are not exactly the same. Erasing it also removes those datasets and stops their jobs. Nothing was changed. To continue, repeat the command with --shared.`,
			{ datasets: others },
		);
	}

	/**
	 * Stops a job, because a running job holds the records in memory.
	 * @returns false if the job had already ended
	 */
	async #stop(job: string, context: CallContext): Promise<boolean> {
		try {
			await this.#options.jobs.abort({ job, reason: "its data set was withdrawn" }, context);
			return true;
		} catch (error) {
			if (error instanceof AlthingError && error.code === "job.ended") return false;
			throw error;
		}
	}
}

function cannotRetrain(reason: string, dataset: string, isRegistered: boolean): AlthingError {
	const why = isRegistered
		? `which would refuse it: ${reason.replace(/\.$/, "")}.`
		: `and ${dataset} is not registered again. Have your operator register the remaining records under that name first.`;
	return new AlthingError(
		"compliance.cannot_retrain",
		`Nothing was proposed. The job cannot run without this organization, ${why}`,
		{ dataset },
	);
}

function isReplaced({ retraining }: AffectedJob): boolean {
	return retraining !== null && ["proposed", "running", "completed"].includes(retraining.state);
}

function requireRetrainable(id: string, affected: readonly AffectedJob[]): void {
	const found = affected.find(({ job }) => job === id);
	if (found === undefined)
		throw new AlthingError(
			"compliance.not_affected",
			`Job ${id} is not affected by a withdrawn dataset. Run \`althing compliance erase\` first.`,
			{ job: id },
		);
	const { retraining } = found;
	if (retraining !== null && isReplaced(found))
		throw new AlthingError(
			"compliance.already_retrained",
			`Job ${retraining.job} already retrains it and is ${retraining.state}. Retraining again would spend the budget twice.`,
			{ job: retraining.job },
		);
}

/** Returns the job that produced a model, if it is known to contain withdrawn records. */
function affectedMaker(
	hash: string | undefined,
	history: History,
	affected: readonly AffectedJob[],
): AffectedJob | undefined {
	const makers = history.makers.get(hash ?? "");
	return affected.find(({ job, how }) => how !== "unknown_start" && makers?.has(job));
}

/**
 * Follows the chain of finished retrainings, because a later erasure may have affected the replacement too.
 */
function replacementOf(
	start: string | undefined,
	history: History,
	affected: readonly AffectedJob[],
): string | undefined {
	const hashes = new Set([start]);
	for (const hash of hashes) {
		const retraining = affectedMaker(hash, history, affected)?.retraining;
		if (retraining?.state === "completed")
			hashes.add(history.jobs.get(retraining.job)?.model?.facts.hash ?? hash);
	}
	return [...hashes].at(-1);
}

function requireUnaffected(
	start: string | undefined,
	history: History,
	affected: readonly AffectedJob[],
): void {
	const maker = affectedMaker(start, history, affected);
	if (maker === undefined) return;
	throw new AlthingError(
		"compliance.affected_start",
		`The job would start from the model of job ${maker.job}, which contains the withdrawn records. Retrain that job first and let it finish, or pass --start random or --start with the hash of another model.`,
		{ job: maker.job },
	);
}

function startingFrom(spec: JsonObject, start: string | undefined): JsonObject {
	const { start: _, ...model } = (spec.model ?? {}) as JsonObject;
	return { ...spec, model: start === undefined ? model : { ...model, start } };
}
