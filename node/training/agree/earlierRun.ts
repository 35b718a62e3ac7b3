/** Finds an earlier proposal of the same file, which a repeated command must not pay for again. */
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { isFinal } from "../../api/jobs/jobEnds.ts";
import { digestJointOptions } from "../read/reuse.ts";
import type { FileRequest } from "../run.ts";
import { findJobStatus, hasChangedFiles, type JointParts } from "../runs/parts.ts";
import { buildChoices } from "./allowed.ts";

export interface EarlierRun {
	readonly dataset: string;
	/** `same`: this request was made before. `measured`: the members have measured these columns for other terms. */
	readonly earlier: "same" | "measured";
}

/** Returns the newest such run on the unchanged file. */
export async function findEarlierRun(
	parts: JointParts,
	request: FileRequest,
): Promise<EarlierRun | undefined> {
	const { runs, datasets } = parts;
	const choices = buildChoices(request);
	const columnFlags = digestJointOptions(request);
	const alike = runs
		.all()
		.flatMap((run) => {
			const dataset = datasets.get(run.dataset);
			const isAlike = dataset?.path === request.file.path && run.proposal?.columnFlags === columnFlags;
			return isAlike && run.measurement !== undefined ? { run, dataset } : [];
		})
		.sort((a, b) => b.dataset.addedAt.localeCompare(a.dataset.addedAt));

	for (const { run, dataset } of alike) {
		if (await hasChangedFiles(parts, dataset)) continue;

		const { state = "aborted", earlierVersion } =
			(await findJobStatus(parts, run.training ?? run.measurement!)) ?? {};
		// The results of an earlier version advise running them again, and its measurement is one of them.
		if (earlierVersion !== undefined) continue;

		const isAlive = run.problem === undefined && (state === "completed" || !isFinal(state));
		const { name = run.name, waitFor = run.proposal!.waitFor } = request;
		const hasTerms = name === run.name && isSameValue(waitFor, run.proposal!.waitFor);
		if (isAlive && hasTerms && isSameValue({ format: "onnx", ...run.proposal!.choices }, choices))
			return { dataset: dataset.name, earlier: "same" };
		if (run.isMeasured && !run.isExact) return { dataset: dataset.name, earlier: "measured" };
	}
	return undefined;
}
