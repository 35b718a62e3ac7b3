/** The simulation behind one utility forecast, as a worker task. It never receives a registered dataset. */
import {
	type Forecast,
	forecastFromCeiling,
	forecastFromEarlier,
	forecastOnPublic,
} from "#src/analysis/forecast/forecast.ts";
import {
	type ReleasePrecision,
	releasePrecision,
	type SizedJob,
} from "#src/analysis/forecast/releasedResult.ts";
import { loadCatalogDataset, loadRecords, SHIPPED_FOLDER } from "../../data/catalogRecords.ts";
import { type Release, sharpest } from "./releases.ts";

export type Basis =
	| { readonly kind: "public_records"; readonly shipped: string }
	| { readonly kind: "public_records"; readonly path: string }
	/** A job with at least one release. */
	| {
			readonly kind: "earlier_job";
			readonly id: string;
			readonly job: SizedJob;
			readonly releases: readonly Release[];
	  }
	| { readonly kind: "ceiling"; readonly accuracy: number };

export interface ForecastTask {
	readonly job: SizedJob;
	readonly basis: Basis;
}

export type ForecastResult = Forecast & { readonly precision: ReleasePrecision };

/** After this time, only the minimum number of trials is run. */
const PATIENCE_MS = 30_000;

/**
 * @throws AlthingError the errors of planning the job, reading the stand-in dataset and running the trials
 */
export async function performForecast(task: ForecastTask): Promise<ForecastResult> {
	const endMs = performance.now() + PATIENCE_MS;
	return {
		precision: releasePrecision(task.job),
		...(await forecastOn(task, () => performance.now() < endMs)),
	};
}

async function forecastOn({ job, basis }: ForecastTask, hasTime: () => boolean): Promise<Forecast> {
	if (basis.kind === "ceiling") return forecastFromCeiling(job, basis.accuracy, hasTime);
	if (basis.kind === "earlier_job") {
		return forecastFromEarlier(
			job,
			basis.job,
			sharpest(basis.releases, releasePrecision(basis.job))!,
			hasTime,
		);
	}
	const { description } = job.spec.data;
	const records =
		"path" in basis
			? await loadRecords(basis.path, description)
			: await loadCatalogDataset(basis.shipped, SHIPPED_FOLDER, description.derivation && description);
	return forecastOnPublic(job, records, hasTime);
}
