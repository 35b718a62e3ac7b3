import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { codesOf } from "#node/models/rows.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { exportTreesOnnx } from "#src/techniques/trees/formats/onnx.ts";
import { exportXgboost } from "#src/techniques/trees/formats/xgboost.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { predict } from "#src/techniques/trees/model/treeModel.ts";
import { awkwardRows, describedFor, drawnModel } from "#test/src/techniques/trees/explanation/drawnModels.ts";
import { csvText, expectAnswers, HAS_RUNTIMES } from "./python.ts";

const trees = drawnModel("boosted_trees", "binary");
const records = describedFor("binary");

test.skipIf(!HAS_RUNTIMES)(
	"ONNX Runtime and XGBoost answer as the node does, for awkward cells too",
	{ tags: ["slow", "python"] },
	async () => {
		const base = await mkdtemp(join(tmpdir(), "althing-trees-"));
		onTestFinished(() => rm(base, { recursive: true }));
		const cases = [
			...(["binary", "multiclass", "regression"] as const).flatMap((task) =>
				TREE_KINDS.map((kind) => [`${kind}-${task}`, drawnModel(kind, task), describedFor(task)] as const),
			),
			["untrained", { ...trees, trees: [] }, records],
			["beyond-ascii", trees, describedFor("binary", ["øre", "外科", "hud"])],
		] as const;
		const expected = new Map<string, Float64Array>();
		for (const [name, model, description] of cases) {
			const folder = join(base, name);
			const rows = awkwardRows(description, 300);
			const header = columnsOf(description.features).map((column) => column.name);
			await mkdir(folder);
			await writeFile(join(folder, "rows.csv"), csvText([header, ...rows]));
			await writeFile(join(folder, "model.onnx"), exportTreesOnnx(model, description));
			await writeFile(join(folder, "model.xgboost.json"), exportXgboost(model, description));
			expected.set(folder, predict(model, codesOf(rows, description)));
		}
		await expectAnswers(expected);
	},
);

test("a model that diverged has no files", () => {
	for (const write of [exportTreesOnnx, exportXgboost])
		expect(() => write({ ...trees, intercept: [1e39] }, records)).toThrow(/diverged/);
});

test("no job goes on from exported trees", () => {
	expect(() => importOnnx(exportTreesOnnx(trees, records))).toThrow(/contains trees/);
});
