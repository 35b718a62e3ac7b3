/** The passes of a job or an evaluation over a folder's shards: their seeds, and how their answers combine. */
import { randomBytes } from "#crypto/primitives/random.ts";
import type { MetricsPart } from "#src/analysis/validation/exactMetrics.ts";
import { SEED_BYTES } from "#src/data/batches/fileCoins.ts";
import { PlannedBatches, type Rows } from "#src/data/batches/plannedBatches.ts";
import type { Part, PlannedSteps } from "#src/data/batches/streamedPass.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { EvaluationTotal } from "#src/learning/engine/evaluationTotal.ts";
import type { Evaluation } from "#src/learning/trainer.ts";
import type { EvaluationRequest } from "#src/techniques/evaluation/request.ts";
import { shardTasks } from "./shards.ts";
import { eachAnswer, type Mapper, sumOfAnswers } from "./slots.ts";
import type { ModelAt, RegisteredStream, SummingTask, TreeRound } from "./streamTasks.ts";

/** Floating-point sums depend on their grouping, so their shards must not depend on the executor. */
const FIXED_SHARDS = { minTasks: 64 };

/** Every pass throws as `eachAnswer` does. */
export class ShardedSet {
	/** A job replaces it in each round, so that its tasks carry the present versions of the files. */
	set: RegisteredStream;
	readonly #mapper: Mapper;

	/** @param set must be separable */
	constructor(set: RegisteredStream, mapper: Mapper) {
		this.set = set;
		this.#mapper = mapper;
	}

	async cohortSizes(): Promise<Pick<RegisteredStream, "trainingRows" | "heldOutRows">> {
		const [training, heldOut] = await this.#sum({ kind: "cohortSizes", set: this.set });
		return { trainingRows: training!, heldOutRows: heldOut! };
	}

	/** Draws the batches of several steps, each in the order of the files. */
	async batches(plan: PlannedSteps, signal: AbortSignal): Promise<PlannedBatches> {
		const { executor } = this.#mapper;
		const batches = new PlannedBatches(plan.first, plan.steps, inputCount(this.set.description));
		try {
			await withSeed((seed) => {
				const tasks = shardTasks({ kind: "batches", set: this.set, plan, seed }, executor);
				return eachAnswer({ executor, signal }, tasks, "batches", ({ part }) => batches.merge(part));
			});
			return batches;
		} catch (error) {
			batches.discard();
			throw error;
		}
	}

	/** Returns `RoundSums.totals`, with the training records sampled at the job's rate. */
	histogramTotals(round: TreeRound, parts: readonly Part[]): Promise<Float64Array> {
		return withSeed((seed) => this.#sum({ kind: "histogramTotals", set: this.set, ...round, parts, seed }));
	}

	/** Hands over the test set, in its order. */
	testRows(take: (block: Rows) => void): Promise<void> {
		const tasks = shardTasks({ kind: "testRows", set: this.set }, this.#mapper.executor);
		return eachAnswer(this.#mapper, tasks, "rows", ({ blocks }) => blocks.forEach(take));
	}

	async losses(at: ModelAt, lossBound: number): Promise<Evaluation> {
		const tasks = shardTasks({ kind: "losses", set: this.set, at, lossBound }, FIXED_SHARDS);
		const total = new EvaluationTotal();
		await eachAnswer(this.#mapper, tasks, "sums", ({ sums }) => {
			total.add({ lossSum: sums[0]!, correct: sums[1]!, examples: sums[2]! });
			if (sums.length > 3) total.addSquares(sums[3]!, sums[4]!);
		});
		return total.rounded();
	}

	async gradient(at: ModelAt): Promise<{ sum: Float64Array; examples: number }> {
		const sums = await this.#sum({ kind: "gradient", set: this.set, at }, FIXED_SHARDS);
		return { sum: sums.slice(1), examples: sums[0]! };
	}

	metrics(question: EvaluationRequest, take: (part: MetricsPart) => void): Promise<void> {
		const tasks = shardTasks({ kind: "metrics", set: this.set, question }, FIXED_SHARDS);
		return eachAnswer(this.#mapper, tasks, "metrics", ({ part }) => take(part));
	}

	#sum(task: SummingTask, { minTasks }: typeof FIXED_SHARDS = this.#mapper.executor): Promise<Float64Array> {
		return sumOfAnswers(this.#mapper, shardTasks(task, { minTasks }));
	}
}

async function withSeed<T>(pass: (seed: Uint8Array) => Promise<T>): Promise<T> {
	const seed = randomBytes(SEED_BYTES);
	try {
		return await pass(seed);
	} finally {
		seed.fill(0);
	}
}
