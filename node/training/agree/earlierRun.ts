/** Finds an earlier proposal of the same file, which a repeated command must not pay for again. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isCurrentProposal } from "#protocols/agreement/index.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { isFinal } from "../../api/jobs/jobEnds.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import type { FileRequest } from "../run.ts";
import { findJobStatus, hasChangedFiles, type JointParts } from "../runs/parts.ts";
import type { JointRun } from "../runs/runs.ts";
import { buildChoices } from "./allowed.ts";

export interface EarlierRun {
	readonly dataset: string;
	/** `same`: this request was made before. `measured`: the members have measured these columns for other terms. */
	readonly earlier: "same" | "measured";
}

/** Returns a digest of the flags that determine the proposal's columns. */
export function digestColumnFlags({
	label,
	time,
	event,
	features,
	exact = false,
	file,
}: FileRequest): string {
	const { person, sheet, bounds = [], categories = [], ignore = [] } = file;
	const flags = [
		label,
		time,
		event,
		features,
		exact,
		person,
		sheet,
		bounds,
		categories,
		ignore,
		overriding({}, file),
	];
	return toHex(hashFields("althing/column-flags/1", Buffer.from(JSON.stringify(flags))));
}

/** Returns the newest such run on the unchanged file. */
export async function findEarlierRun(
	parts: JointParts,
	request: FileRequest,
): Promise<EarlierRun | undefined> {
	const { runs, datasets } = parts;
	const choices = buildChoices(request);
	const alike = runs
		.all()
		.flatMap((run) => {
			const dataset = datasets.get(run.dataset);
			const isAlike = dataset?.path === request.file.path && hasSameColumns(run, dataset, request);
			return isAlike && run.measurement !== undefined ? { run, dataset } : [];
		})
		.sort((a, b) => b.dataset.addedAt.localeCompare(a.dataset.addedAt));

	for (const { run, dataset } of alike) {
		if (await hasChangedFiles(parts, dataset)) continue;

		const isAlive = run.problem === undefined && (await mayComplete(parts, run.training ?? run.measurement!));
		if (isAlive && isSameValue({ format: "onnx", ...run.proposal!.choices }, choices))
			return { dataset: dataset.name, earlier: "same" };
		if (run.isMeasured && !run.isExact) return { dataset: dataset.name, earlier: "measured" };
	}
	return undefined;
}

/** Whether a job has completed, or still can. One that an upgrade has ended is `failed`, but cannot be resumed. */
async function mayComplete(parts: JointParts, id: string): Promise<boolean> {
	const { state = "aborted" } = (await findJobStatus(parts, id)) ?? {};
	if (isFinal(state)) return state === "completed";

	const job = await parts.jobs.runtimeOf(id);
	return job !== undefined && isCurrentProposal(job.proposal);
}

function hasSameColumns(
	{ proposal }: JointRun,
	{ description }: RegisteredDataset,
	request: FileRequest,
): boolean {
	if (proposal === undefined) return false;
	if (proposal.columnFlags !== undefined) return proposal.columnFlags === digestColumnFlags(request);

	// Version 0.4.0 stored no flags, so the request is compared with the schema that they led to.
	const { label, features, exact, file } = request;
	const columns = columnsOf(description.features);
	const names = columns.map(({ name }) => name);
	const isDeclared = (text: string) =>
		columns.some((one) => text.startsWith(`${one.name}=`) && !("hashed" in one && one.hashed));
	return (
		!exact &&
		proposal.choices.label === label &&
		description.person === file.person &&
		(features === undefined || isSameValue(features.toSorted(), names.slice(0, -1).toSorted())) &&
		!file.ignore?.some((name) => names.includes(name)) &&
		[...(file.bounds ?? []), ...(file.categories ?? [])].every(isDeclared)
	);
}
