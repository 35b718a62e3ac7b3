/**
 * Stores what this organization's trainers answered about its own records: their figures and scalars, by round. These
 * are exact also in a job with noise, so they are read only through curves.ts.
 */
import { z } from "zod";
import { codeOf } from "../../crypto/error.ts";
import { loopOf } from "../../src/techniques/training/job/loopChoice.ts";
import { type SiteFigures, siteFigures } from "../api/jobs/curves.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { Logger } from "../logging/logger.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Store } from "../store/index.ts";
import type { Exchange } from "../trainers/attachedJobs.ts";
import { figuresOf, joinedFigures } from "./figures.ts";
import { joinedScalars, type Scalars, scalarsIn, scalarsSchema } from "./scalars.ts";

/** The latest jobs are kept, and the latest rounds of each. */
export const MAX_JOBS = 100;
export const MAX_ROUNDS = 2000;
/** A job's single values, of which each part of each round gets an equal share. */
export const MAX_POINTS = 200_000;
/** Stands for the round in the key of the scalars that follow the last one. It sorts after all digits. */
const END = "end";

const partSchema = z.object({ figures: siteFigures.optional(), scalars: scalarsSchema.optional() });
const roundSchema = z.object({ evaluation: partSchema.optional(), training: partSchema.optional() });
const jobSchema = z.object({ updatedAtMs: z.number(), plannedRounds: z.int() });

// Not in the journal, whose archive and backups would outlast an erasure.
const CURVE_JOBS = defineCollection("curve-jobs", jobSchema, "discard", "index");
const CURVE_ROUNDS = defineCollection(
	"curve-rounds",
	roundSchema,
	{
		subject: "Own curves",
		advice: "`althing job curve` lacks this organization's own figures and scalars of earlier jobs.",
	},
	"index",
);

export interface SiteRound {
	/** From 0. Undefined for what the script logged when it received the trained model. */
	readonly round: number | undefined;
	readonly figures: SiteFigures | undefined;
	readonly scalars: Scalars;
}

export class SiteCurves {
	readonly #jobs: Collection<z.infer<typeof jobSchema>>;
	readonly #rounds: Collection<z.infer<typeof roundSchema>>;
	readonly #log: Pick<Logger, "warn">;
	readonly #inTurn = oneAtATime();
	/** Jobs that an erasure has stopped. Their processes may still answer. */
	readonly #erased = new Set<string>();

	constructor(store: Pick<Store, "collection">, log: Pick<Logger, "warn">) {
		this.#jobs = store.collection(CURVE_JOBS);
		this.#rounds = store.collection(CURVE_ROUNDS);
		this.#log = log;
	}

	/** Stores an answer in the background. The round neither waits for it nor fails with it, which peers would see. */
	record({ jobId, request, answer: { facts } }: Exchange): void {
		if (this.#erased.has(jobId)) return;
		this.#inTurn(() =>
			request === undefined ? this.#storeEnd(jobId, facts) : this.#storeRound(jobId, request, facts),
		).catch((error: unknown) =>
			// A message could quote the answer.
			this.#log.warn({ code: codeOf(error), jobId }, "this organization's curve misses a trainer's answer"),
		);
	}

	/** Returns a job's rounds from `first` on, in order. */
	read(jobId: string, first = 0): Promise<SiteRound[]> {
		return this.#inTurn(async () => {
			const found: SiteRound[] = [];
			for await (const key of this.#rounds.keys(`${jobId}/`)) {
				if (key < keyOf(jobId, first)) continue;
				const { evaluation, training } = (await this.#rounds.get(key)) ?? {};
				found.push({
					round: key === keyOf(jobId, END) ? undefined : Number(key.slice(jobId.length + 1)),
					figures: joinedFigures(evaluation?.figures, training?.figures),
					scalars: joinedScalars([evaluation?.scalars, training?.scalars]),
				});
			}
			return found;
		});
	}

	/**
	 * Deletes the curves of all jobs, durably.
	 * @param stopped the jobs that were reading the erased records
	 */
	erase(stopped: readonly string[]): Promise<void> {
		for (const jobId of stopped) this.#erased.add(jobId);
		return this.#inTurn(async () => {
			await deleteAll(this.#rounds);
			await deleteAll(this.#jobs);
		});
	}

	/** Deletes one job's curves, durably. */
	remove(jobId: string): Promise<void> {
		return this.#inTurn(async () => {
			await deleteAll(this.#rounds, `${jobId}/`);
			await this.#jobs.delete(jobId);
		});
	}

	/** Resolves when every answer so far is stored. */
	settled(): Promise<void> {
		return this.#inTurn(() => {});
	}

	async #storeRound(
		jobId: string,
		request: NonNullable<Exchange["request"]>,
		answer: Exchange["answer"]["facts"],
	): Promise<void> {
		const { spec, round, facts } = request;
		const key = keyOf(jobId, round);
		const stored = await this.#rounds.get(key);
		if (stored === undefined) await this.#beginRound(jobId, round, spec.training.rounds);

		// A loop is asked once for each part, so another answer repeats the round. The node's own steps are many.
		const name = facts.kind === "evaluate" ? "evaluation" : "training";
		const before = loopOf(spec) === undefined ? stored?.[name] : undefined;
		const [figures, scalars] = [figuresOf(request, answer), scalarsIn(answer)];
		if (stored !== undefined && figures === undefined && scalars === undefined) return;

		const part = {
			figures: figures ?? before?.figures,
			scalars: joinedScalars([before?.scalars, scalars], pointsPerPart(spec.training.rounds)),
		};
		await this.#rounds.put(key, { ...stored, [name]: part });
	}

	async #storeEnd(jobId: string, answer: Exchange["answer"]["facts"]): Promise<void> {
		const [job, logged] = [await this.#jobs.get(jobId), scalarsIn(answer)];
		// A job that is unknown here was erased.
		if (job === undefined || logged === undefined) return;

		const scalars = joinedScalars([logged], pointsPerPart(job.plannedRounds));
		await this.#rounds.put(keyOf(jobId, END), { evaluation: { scalars } });
	}

	/** Marks the job as the latest, and makes room for its round. */
	async #beginRound(jobId: string, round: number, plannedRounds: number): Promise<void> {
		if ((await this.#jobs.get(jobId)) === undefined) {
			const jobs = await Array.fromAsync(this.#jobs.entries());
			jobs.sort(([, a], [, b]) => b.updatedAtMs - a.updatedAtMs);
			for (const [oldest] of jobs.slice(MAX_JOBS - 1)) {
				await deleteAll(this.#rounds, `${oldest}/`);
				await this.#jobs.delete(oldest);
			}
		}
		await this.#jobs.put(jobId, { updatedAtMs: Date.now(), plannedRounds });

		if (round < MAX_ROUNDS) return;
		for await (const key of this.#rounds.keys(`${jobId}/`)) {
			if (key > keyOf(jobId, round - MAX_ROUNDS)) break;
			await this.#rounds.delete(key);
		}
	}
}

function keyOf(jobId: string, round: number | typeof END): string {
	return `${jobId}/${round === END ? END : String(round).padStart(16, "0")}`;
}

/** A job has two parts in each round and in its final evaluation, and one at its end. */
function pointsPerPart(plannedRounds: number): number {
	return Math.floor(MAX_POINTS / (2 * Math.min(plannedRounds + 1, MAX_ROUNDS) + 1));
}

/** Deletions that are requested together share one sync. */
async function deleteAll(
	collection: Pick<Collection<unknown>, "keys" | "delete">,
	prefix?: string,
): Promise<void> {
	const keys = await Array.fromAsync(collection.keys(prefix));
	await Promise.all(keys.map((key) => collection.delete(key)));
}
