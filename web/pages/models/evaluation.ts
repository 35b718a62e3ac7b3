/** Makes an evaluation on this node, on any kind of records. */
import type { JobReportFormat } from "#src/jobs/results/reportFormats.ts";
import { TESTED_FIT_NOTE } from "#src/techniques/evaluation/comparisonTable.ts";
import { call } from "../../rpc/call.ts";
import type { ParamsOf, ResultOf } from "../../rpc/types.ts";

type Validation = ResultOf<"model.validate">;

/** The parameters that all kinds of records share. */
export type Question = Pick<
	ParamsOf<"model.validate">,
	"job" | "by" | "where" | "horizons" | "thresholds" | "against" | "againstColumn"
>;

export type Records =
	| { readonly kind: "upload"; readonly params: Omit<ParamsOf<"upload.validate">, "job"> }
	| { readonly kind: "node"; readonly params: Omit<ParamsOf<"model.validate">, "job"> }
	| { readonly kind: "testSet"; readonly params: Pick<ParamsOf<"model.evaluate">, "dataset" | "weights"> };

export interface Evaluation {
	/** Such as `spring.csv` or `the test set of deaths`. */
	readonly source: string;
	readonly performance: NonNullable<ResultOf<"model.evaluate">["performance"]>;
	/** All rows of the source, if some may have been left out. */
	readonly rows?: number;
	readonly comparison: Validation["comparison"];
	readonly warnings: readonly (string | undefined)[];
	readonly notes: readonly string[];
	/** Evaluates the same records at other thresholds. */
	remeasure(thresholds: number[]): Promise<Evaluation>;
	readonly fetchReport?: (format: JobReportFormat) => Promise<ResultOf<"job.report">>;
}

/** @throws RpcError */
export async function evaluate(question: Question, records: Records, source: string): Promise<Evaluation> {
	const remeasure = (thresholds: number[]) => evaluate({ ...question, thresholds }, records, source);
	if (records.kind === "testSet")
		return { source, remeasure, ...(await evaluateTestSet({ ...question, ...records.params })) };

	const validate = (report?: JobReportFormat) =>
		records.kind === "upload"
			? call("upload.validate", { ...question, ...records.params, report })
			: call("model.validate", { ...question, ...records.params, report });
	const found = await validate();
	const fetchReport = async (format: JobReportFormat) => (await validate(format)).report!;
	const { rows, comparison, notes } = found;
	const warnings = [...listModelWarnings(found), ...found.warnings.map(({ message }) => message)];
	return { source, performance: found, rows, comparison, warnings, notes, remeasure, fetchReport };
}

async function evaluateTestSet(params: ParamsOf<"model.evaluate">) {
	const { performance, comparison, notes = [], ...found } = await call("model.evaluate", params);
	if (performance === undefined)
		throw new Error("The test set is too large for this report. Enter a condition to select fewer records.");
	const warnings = listModelWarnings(found);
	return { performance, comparison, warnings, notes: found.testedFit ? [...notes, TESTED_FIT_NOTE] : notes };
}

/** The page already shows the model's own warnings of an earlier version and of an erasure. */
function listModelWarnings({
	unfinishedWarning,
	against,
}: Pick<Validation, "unfinishedWarning" | "against">) {
	const ofOther = [against?.versionWarning, against?.unfinishedWarning, against?.erasureWarning];
	return [unfinishedWarning, ...ofOther.map((text) => text && `For the other model: ${text}`)];
}
