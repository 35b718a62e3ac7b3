/**
 * Utility forecasts, and their comparison with the finished job. A forecast is stored under the hash of the
 * job specification and looked up when the job is shown, so it has no effect on proposing or running the job.
 */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { type SizedJob, verdictOn } from "#src/analysis/forecast/releasedResult.ts";
import { maxTrainingRecords } from "#src/analysis/simulation/partition.ts";
import { simulatedJob, statedRecords, unsimulatedKey } from "#src/analysis/simulation/simulatedJob.ts";
import { specificationHash } from "#src/catalog/specification.ts";
import type { CallContext } from "../../api/call.ts";
import { type ForecastView, forecast as forecastSchema } from "../../api/jobs/forecast.ts";
import type { ForecastService } from "../../api/jobs/jobService.ts";
import type { JobDetail, JobPlanRequest } from "../../api/jobs/jobs.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import { createWorkerPool, type WorkerPool } from "../../workers/workerPool.ts";
import { basisOf, basisText, type NoForecast, requireStandIn } from "./forecastBasis.ts";
import type { Basis, ForecastResult, ForecastTask } from "./forecastTask.ts";
import { type ReleasingJobs, releasesOf, sharpest } from "./releases.ts";

export type ForecastThread = WorkerPool<ForecastTask, ForecastResult>;

interface ForecastParts {
	readonly store: Pick<Store, "collection">;
	readonly datasets: Pick<Datasets, "forAdmission" | "list" | "get">;
	readonly jobs: ReleasingJobs & Pick<AllJobs, "training">;
	readonly thread: Pick<ForecastThread, "run">;
}

const keptSchema = z.strictObject({
	forecast: forecastSchema,
	precision: z.strictObject({
		heldOutRecords: z.number(),
		relativeNoise: z.number(),
		largestError: z.number().optional(),
	}),
});
const FORECASTS = defineCollection("forecasts", keptSchema, "keep");

/** Shorter than the timeout of `job.plan`. */
const LONGEST_SECONDS = 100;
/** Simulation errors that are reported as the reason for a missing forecast, by code. */
const NO_FORECAST: Readonly<Record<string, NoForecast>> = {
	"workers.timeout": {
		reason: `its trials take more than ${LONGEST_SECONDS} s on this node`,
		advice: "use `althing analyze`, which has no time limit",
	},
	"workers.memory": { reason: "its trials need more memory than policy.maximumMemoryMiB allows" },
	"learning.not_finite": { reason: "the model diverged in a trial", advice: "lower the learning rate" },
	"analysis.too_few_records": { reason: "there are too few records for this many organizations" },
	"analysis.no_synthetic_records": {
		reason: "the job does not reach that accuracy on any synthetic records",
		advice: "provide public records (--stand-in)",
	},
};

/** Creates a dedicated, lazily started thread, so that trials never delay a job's rounds. */
export function createForecastThread(maximumMemoryMiB: number): ForecastThread {
	return createWorkerPool({
		script: new URL("./forecastWorker.ts", import.meta.url),
		threads: 1,
		maximumMemoryMiB,
		mayEndIdle: () => true,
	});
}

export class Forecasts implements ForecastService {
	readonly #parts: ForecastParts;
	/** Keyed by specification hash, then by time. */
	readonly #kept: Collection<z.infer<typeof keptSchema>>;

	constructor(parts: ForecastParts) {
		this.#parts = parts;
		this.#kept = parts.store.collection(FORECASTS);
	}

	async make(
		request: JobPlanRequest,
		{ caller, signal }: CallContext,
		{ isForApprover = false } = {},
	): ReturnType<ForecastService["make"]> {
		const { jobs, datasets } = this.#parts;
		const none = ({ reason, advice }: NoForecast) => ({
			noForecast: advice === undefined || isForApprover ? reason : `${reason}: ${advice}`,
		});
		const training = await jobs.training(request);
		if (training === undefined) return {};
		const key = unsimulatedKey(training.spec);
		if (key !== undefined) return { noForecast: `a job with ${key} is not simulated` };
		if (request.standIn !== undefined) await requireStandIn(request.standIn, caller, datasets);
		if (training.spec.data.description?.derivation?.where !== undefined && request.records === undefined)
			return none({
				reason: "the size of the cohort is not public",
				advice: "state the size that you expect with --records",
			});
		const job = this.#sized({ ...training, spec: simulatedJob(training.spec) }, request.records);
		if (job === undefined)
			return none({ reason: "the number of records is not known", advice: "set it with --records" });
		const basis = await basisOf(job, request, jobs);
		if ("reason" in basis) return none(basis);
		try {
			return { forecast: await this.#simulated(job, basis, signal) };
		} catch (error) {
			const noForecast = error instanceof AlthingError ? NO_FORECAST[error.code] : undefined;
			if (noForecast === undefined) throw error;
			return none(noForecast);
		}
	}

	async checked(job: JobDetail): Promise<JobDetail["forecast"]> {
		if (job.state !== "completed" || job.model === undefined) return undefined;
		let latest: z.infer<typeof keptSchema> | undefined;
		for await (const [, kept] of this.#kept.entries(prefixOf(job.spec))) {
			// A later forecast may be based on this job's own results.
			if (kept.forecast.madeAt <= job.createdAt) latest = kept;
		}
		if (latest === undefined) return undefined;
		const { forecast, precision } = latest;
		const release = sharpest(await releasesOf(job, this.#parts.jobs), precision);
		if (release === undefined) return forecast;
		const { job: releasedBy, ...result } = release;
		return { ...forecast, outcome: { ...result, releasedBy, verdict: verdictOn(forecast.band, result) } };
	}

	/**
	 * Sizes the job by the caller's record count per participant, or else its public batch size, or else this
	 * node's public dataset size.
	 */
	#sized(
		{ spec, who }: Omit<SizedJob, "trainingRecords">,
		records: number | undefined,
	): SizedJob | undefined {
		const ofAll = (ofOne: number | undefined) => ofOne && ofOne * who.participants;
		const trainingRecords =
			ofAll(records && maxTrainingRecords(records)) ??
			statedRecords(spec, who.participants) ??
			ofAll(this.#parts.datasets.forAdmission(spec.data.set)?.trainingRows);
		return trainingRecords ? { spec, who, trainingRecords } : undefined;
	}

	async #simulated(job: SizedJob, basis: Basis, signal: AbortSignal): Promise<ForecastView> {
		const options = { signal, timeoutMs: 1000 * LONGEST_SECONDS };
		const { interval, precision, ...found } = await this.#parts.thread.run({ job, basis }, options);
		const forecast: ForecastView = {
			...found,
			measure: job.spec.data.description.label.kind === "class" ? "accuracy" : "meanAbsoluteError",
			band: interval,
			basis: basis.kind,
			restsOn: basisText(basis),
			participants: job.who.participants,
			trainingRecords: job.trainingRecords,
			madeAt: new Date().toISOString(),
		};
		await this.#kept.put(prefixOf(job.spec) + forecast.madeAt, { forecast, precision });
		return forecast;
	}
}

/** Returns the storage prefix of a resolved specification, in the form that `job.show` returns. */
function prefixOf(spec: object): string {
	return `${toHex(specificationHash(JSON.parse(JSON.stringify(spec))))}/`;
}
