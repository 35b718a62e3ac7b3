/** The datasets' part of `althing doctor`. It applies the checks of a job, and looks for new files. */

import { once } from "node:events";
import { AlthingError } from "../../crypto/error.ts";
import { deliveriesText } from "../api/data/deliveriesText.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { Datasets, RegisteredDataset } from "../data/datasets.ts";
import { locationOf } from "../data/registered.ts";
import { asStoredWarnings } from "../data/sources/durationUnits.ts";
import type { LostFile } from "../data/sources/fileDigest.ts";
import { objectChecker } from "../data/sources/folders/probe.ts";
import { LostFiles, lostFilesText } from "../data/sources/registeredFiles.ts";
import type { FileAccess } from "../data/sources/remoteSettings.ts";
import { unregisteredFiles } from "../data/unregisteredFiles.ts";

type Check = DoctorReport["checks"][number];

export type CheckedDatasets = Pick<
	Datasets,
	"durations" | "list" | "require" | "requireUnchanged" | "source" | "streams"
>;

/** With the cluster's checks, within the time limit of `node.doctor`. */
const TIMEOUT_MS = 12_000;
const WITHHELD = { detail: "jobs cannot read it", remedy: "an administrator's `althing doctor` says why" };

/**
 * Returns one check for each dataset that jobs cannot use or whose folder has grown, or else one for all.
 * @param isForOperator whether to name files, whose names may come from records
 */
export async function dataChecks(
	datasets: CheckedDatasets,
	isForOperator: boolean,
	late = AbortSignal.timeout(TIMEOUT_MS),
): Promise<Check[]> {
	const all = (await datasets.list()).map(({ name }) => datasets.require(name));
	const timedOut = late.aborted ? Promise.resolve() : once(late, "abort");
	const checks = all.map(async (dataset) => {
		const name = `data set ${dataset.name}`;
		const unfinished: Check = {
			name,
			state: "warning",
			detail: "its check did not finish in time",
			remedy:
				"check its mount or server. If its files were copied or touched, they are being compared: try again later",
		};
		const signal = AbortSignal.any([late]);
		const check = async (): Promise<Check[]> => {
			const problem = await problemOf(datasets, dataset, signal);
			if (problem) return [{ name, state: "failed", ...(isForOperator ? problem : WITHHELD) }];
			const news = isForOperator && (await newsOf(datasets, dataset, signal));
			const units = asStoredWarnings(await datasets.durations.find(dataset));
			return [
				...(news ? [{ name, state: "warning" as const, ...news }] : []),
				...units.map((detail): Check => ({ name, state: "warning", detail })),
			];
		};
		return Promise.race([timedOut.then(() => [unfinished]), check()]);
	});
	const problems = (await Promise.all(checks)).flat();
	if (problems.length > 0 || all.length === 0) return problems;

	const unchecked = all
		.filter((one) => (locationOf(one)?.kind ?? "remote") === "remote")
		.map(({ name }) => name);
	const except = unchecked.length === 0 ? "" : `, but only a job can test ${unchecked.join(", ")}`;
	return [
		{ name: "data sets", state: "ok", detail: `${all.length} registered; their files can be read${except}` },
	];
}

async function problemOf(
	datasets: CheckedDatasets,
	dataset: RegisteredDataset,
	signal: AbortSignal,
): Promise<Pick<Check, "detail" | "remedy"> | undefined> {
	try {
		const set = datasets.source(dataset);
		await datasets.requireUnchanged(dataset);

		const lost = await lostObjects(dataset, { ...set.settings, signal });
		if (lost.length > 0)
			return {
				detail: lostFilesText(lost),
				remedy: "restore the objects, or register the dataset's files again",
			};

		await datasets.streams.folders.requireReady(set, { signal, isLoaded: dataset.streamed === undefined });
		return undefined;
	} catch (error) {
		if (error instanceof LostFiles) return { detail: lostFilesText(error.files), remedy: error.remedy };
		if (error instanceof AlthingError) return { detail: error.message };
		throw error;
	}
}

async function newsOf(
	datasets: CheckedDatasets,
	dataset: RegisteredDataset,
	signal: AbortSignal,
): Promise<Pick<Check, "detail" | "remedy"> | undefined> {
	try {
		const detail = await unregisteredFiles(datasets, dataset, signal);
		const remedy = `jobs do not read them until you run \`althing data extend ${dataset.name}\``;
		return detail === undefined ? undefined : { detail, remedy };
	} catch (error) {
		if (error instanceof AlthingError) return { detail: `cannot look for new files: ${error.message}` };
		throw error;
	}
}

/** A job finds a lost object on S3 only when it comes to download it. */
async function lostObjects(dataset: RegisteredDataset, access: FileAccess): Promise<LostFile[]> {
	const lostIn = objectChecker(access);
	if (dataset.deliveries === undefined) return lostIn(locationOf(dataset));

	const lost: LostFile[] = [];
	for (const one of dataset.deliveries)
		for (const { shown, fault } of await lostIn(one.location))
			lost.push({ shown: `${shown} of ${deliveriesText(one)}`, fault });
	return lost;
}
