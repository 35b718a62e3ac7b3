/** Studies of the Rotterdam table at four organizations, and their fits as models. */
import { gunzipSync } from "node:zlib";
import { codesOf } from "#node/models/rows.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { buildFitModel, type StudyFit } from "#src/techniques/study/models/fitModel.ts";
import { isModelResult } from "#src/techniques/study/models/listFits.ts";
import { exportFitOnnx } from "#src/techniques/study/models/onnx.ts";
import { describeOutputs, predictFit } from "#src/techniques/study/models/outputs.ts";
import { runOnnx } from "../../boostedSplines/exports/runOnnx.ts";
import { planOf, recordsOfSites, vector } from "../pooledTable.ts";
import { runStudy } from "../wholeStudy.ts";

export type Row = Record<string, string>;

export const EXPECTED = JSON.parse(String(vector("predictions.json")));
const [HEADER = "", ...LINES] = String(gunzipSync(vector("rotterdam.csv.gz")))
	.trim()
	.split("\n");
const NAMES = HEADER.split(",");
export const ROWS: Row[] = LINES.map((line) =>
	Object.fromEntries(line.split(",").map((cell, at) => [NAMES[at], cell])),
);
/** The rows for which R has predicted. */
export const PICKED = (EXPECTED.rows as number[]).map((row) => ROWS[row - 1]!);

const number = (low: number, high: number) => ({ kind: "number", bounds: [low, high] });
export const SCHEMA = datasetSchemaShape.parse({
	name: "rotterdam",
	label: { kind: "class", column: "death", classes: ["0", "1"] },
	ignore: ["year", "rtime", "recur"],
	features: {
		scale: "unit",
		columns: {
			pid: number(0, 4000),
			age: { ...number(18, 100), missing: 50 },
			meno: { kind: "yes-no" },
			// No record has the first level, and grades are only 2 and 3.
			size: { kind: "category", values: ["none", "<=20", "20-50", ">50"] },
			grade: number(1, 4),
			nodes: number(0, 40),
			pgr: number(0, 6000),
			er: number(0, 4000),
			hormon: number(0, 1),
			chemo: { kind: "yes-no" },
			dtime: number(1, 36_500),
		},
	},
});
const DERIVE = {
	share: { expression: "0.5 + pid % 4 / 2", bounds: [0, 2] },
	years: { expression: "ceil(dtime / 365.25)", bounds: [0, 100] },
	entry: { expression: "if(pid % 3 = 0, floor(dtime / 3), 0)", bounds: [0, 36_500] },
	ages: {
		expression: "case when age < 45 then 'young' when age < 60 then 'middle' when age >= 60 then 'old' end",
	},
};

export async function fitAll(
	analyses: readonly object[],
	{ rows = ROWS, ...keys }: { rows?: readonly Row[]; privacy?: object } = {},
): Promise<StudyFit[]> {
	const data = { set: "rotterdam", derive: DERIVE };
	const written = checkAnyJob({
		name: "s",
		technique: "study",
		data,
		privacy: { mechanism: "none" },
		analyses,
		...keys,
	});
	const job = resolveSpecification(asProposed(written), SCHEMA) as ResolvedStudyJob;
	const lines: [string, ...string[]] = [HEADER, ...rows.map((row) => NAMES.map((name) => row[name]).join())];
	const answer = await runStudy(job, planOf(job, 1024), await recordsOfSites(job, lines));
	return answer.analyses.map((result, index) => {
		if (!isModelResult(result)) throw new Error(JSON.stringify(result));
		return { job, index, result, members: ["a", "b", "c", "d"], organization: "b" };
	});
}

/** Returns a fit as an earlier version stored it, which had no baseline hazard. Revision 1 is a job without the key. */
export function backdateFit({ job, result, ...rest }: StudyFit, revision: 4 | undefined): StudyFit {
	return { ...rest, job: { ...job, revision }, result: { ...result, baselineHazard: undefined } as never };
}

/** Returns the node's outputs and those of the exported file, with NaN for a row that has none. */
export async function predictBoth(fit: StudyFit, rows: readonly Row[], horizons?: number[]) {
	const model = buildFitModel(fit);
	const outputs = describeOutputs(model, horizons);
	const node = predictFit(model, outputs, codesOf(rows, datasetSchemaShape.parse(model.schema)));
	return {
		node: node.flatMap((values) => (values.length > 0 ? values : outputs.names.map(() => Number.NaN))),
		onnx: await runOnnx(exportFitOnnx(model, outputs), rows),
	};
}
