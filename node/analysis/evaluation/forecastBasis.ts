/**
 * Selects the basis of a utility forecast. Data scientists can read forecasts, so every input is public or
 * already released.
 */

import { stat } from "node:fs/promises";
import { AlthingError } from "#crypto/error.ts";
import type { SizedJob } from "#src/analysis/forecast/releasedResult.ts";
import { type SimulatedJob, statedRecords, unsimulatedKey } from "#src/analysis/simulation/simulatedJob.ts";
import { catalog } from "#src/data/catalog.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { isSameShape } from "#src/jobs/keys/describedRecords.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Caller } from "../../api/call.ts";
import type { JobPlanRequest } from "../../api/jobs/jobs.ts";
import type { Datasets } from "../../data/datasets.ts";
import { locationOf } from "../../data/registered.ts";
import { isFolder, listFolder } from "../../data/sources/folders/listing.ts";
import type { CompletedJob } from "../../jobs/knownJobs.ts";
import type { Basis } from "./forecastTask.ts";
import { completedJobs, type ReleasingJobs, releasesOf } from "./releases.ts";

/** Why there is no forecast. `advice` is for the job's author, who can use the options of `althing job plan`. */
export interface NoForecast {
	readonly reason: string;
	readonly advice?: string;
}

/**
 * Prefers the caller's input, then a bundled dataset, then an earlier job.
 * @returns the basis, or the reason why there is none
 */
export async function basisOf(
	job: SizedJob,
	{ standIn, ceiling }: JobPlanRequest,
	jobs: ReleasingJobs,
): Promise<Basis | NoForecast> {
	const { description } = job.spec.data;
	const hasClasses = description.label.kind === "class";
	if (standIn !== undefined) return { kind: "public_records", path: standIn };
	if (ceiling !== undefined && hasClasses) return { kind: "ceiling", accuracy: ceiling };
	const registered = registeredSchemaOf(description);
	const [shipped] = [...catalog].find(([, entry]) => isSameShape(entry.description, registered)) ?? [];
	if (shipped !== undefined) return { kind: "public_records", shipped };
	if (!hasClasses)
		return {
			reason: "forecasting a regression requires a file of public records",
			advice: "provide one (--stand-in)",
		};
	return (
		(await earlierJob(job, jobs)) ?? {
			reason:
				"the difficulty of the task is unknown, because no job with this kind of model has released an accuracy on this dataset",
			advice:
				"provide similar public records (--stand-in) or the accuracy that you expect without noise (--ceiling)",
		}
	);
}

/** Considers only jobs with the same kind of model, since synthetic records cannot relate different kinds. */
async function earlierJob(job: SizedJob, jobs: ReleasingJobs): Promise<Basis | undefined> {
	const { technique, data, model } = job.spec;
	const isAlike = (other: Specification) =>
		other.technique === technique &&
		other.data.set === data.set &&
		unsimulatedKey(other) === undefined &&
		(other as SimulatedJob).model.kind === model.kind &&
		isSameShape(other.data.description!, data.description) &&
		isSameValue(other.data.description!.derivation, data.description.derivation);
	const { participants } = job.who;
	const isCandidate = (other: CompletedJob) => other.technique === technique && other.dataset === data.set;
	for (const earlier of await completedJobs(jobs, isCandidate, isAlike)) {
		if (!earlier.history.some(({ survivors }) => survivors.length === participants)) continue;
		const releases = await releasesOf(earlier, jobs);
		if (releases.length === 0) continue;
		const spec = earlier.spec as SimulatedJob;
		const trainingRecords = statedRecords(spec, participants) ?? job.trainingRecords;
		return { kind: "earlier_job", id: earlier.id, job: { ...job, spec, trainingRecords }, releases };
	}
	return undefined;
}

export function basisText(basis: Basis): string {
	if (basis.kind === "ceiling")
		return `synthetic records, and a stated accuracy of ${basis.accuracy} without noise`;
	if (basis.kind === "earlier_job")
		return `synthetic records, and the accuracy released by job ${basis.id.slice(0, 12)}`;
	return "path" in basis
		? "a file that the operator declared public"
		: `the bundled dataset ${basis.shipped}`;
}

/**
 * Rejects a stand-in that shares a file with a registered dataset. It cannot detect a copy, so the operator must
 * vouch that the file is public.
 * @throws AlthingError `rpc.forbidden`, `policy.private_stand_in`
 */
export async function requireStandIn(
	path: string,
	caller: Caller,
	datasets: Pick<Datasets, "list" | "get">,
): Promise<void> {
	if (caller.role !== "admin") {
		throw new AlthingError(
			"rpc.forbidden",
			"Only the admin role can make the node read a file. Omit the file of public records (--stand-in).",
		);
	}
	const identity = (file: string) =>
		stat(file).then(
			({ dev, ino }) => `${dev}/${ino}`,
			() => file,
		);
	const identities = async (files: readonly { readonly path: string }[]) =>
		new Set(await Promise.all(files.map((file) => identity(file.path))));
	const given = await identities([{ path }, ...((await isFolder(path)) ? await listFolder({ path }) : [])]);
	for (const dataset of await datasets.list()) {
		const registered = datasets.get(dataset.name);
		const location = registered && locationOf(registered);
		const delivered = registered?.deliveries?.map((one) => one.location) ?? [];
		const own = await identities([dataset, ...(location?.kind === "folder" ? location.files : delivered)]);
		if (own.isDisjointFrom(given)) continue;
		throw new AlthingError(
			"policy.private_stand_in",
			`${path} holds the records of dataset ${dataset.name}. Forecasts are not charged to a privacy budget, so they require public records.`,
			{ dataset: dataset.name },
		);
	}
}
