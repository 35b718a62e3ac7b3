/** ONNX Runtime and the Python package compute expressions as the node does. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { expect, onTestFinished, test } from "vitest";
import { checkExpression } from "#src/data/expressions/check.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { Expression } from "#src/data/expressions/expression.ts";
import { DOUBLE, encodeOnnxModel, OPERATOR_SET } from "#src/learning/engine/onnxProtobuf.ts";
import { ExpressionWriter } from "#src/learning/formats/onnx/onnxExpressions.ts";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import { HAS_RUNTIMES, python } from "#test/node/models/trees/python.ts";

type Codes = readonly (number | null)[];
type Case = Expression & { readonly tolerance: number; readonly expected: Codes };

const VECTORS = resolve("test/vectors/expressions/vectors.json");
const { inputs, cases }: { inputs: Record<string, Codes>; cases: Case[] } = JSON.parse(
	await readFile(VECTORS, "utf8"),
);

function graphOf(
	expressions: readonly Expression[],
	columns: readonly string[],
	writer = new OnnxWriter(OPERATOR_SET),
): Uint8Array {
	const steps = new ExpressionWriter(writer, columns[0]!);
	const codes = new Map(columns.map((name) => [name, name]));
	const results = expressions.map((expression) => steps.write(expression.steps, codes));
	writer.emit("Concat", results, { axis: 1 }, "results");
	return encodeOnnxModel({
		name: "expressions",
		nodes: writer.nodes,
		initializers: writer.initializers,
		inputs: columns.map((name) => ({ name, shape: ["batch", 1], type: DOUBLE })),
		outputs: [{ name: "results", shape: ["batch", expressions.length], type: DOUBLE }],
	});
}

/** @returns the codes of each expression */
async function byOnnx(
	expressions: readonly Expression[],
	table: Record<string, Codes>,
	writer?: OnnxWriter,
): Promise<Codes[]> {
	const graph = graphOf(expressions, Object.keys(table), writer);
	const session = await InferenceSession.create(graph, { intraOpNumThreads: 1 });
	const feeds = Object.entries(table).map(([name, codes]) => {
		const values = Float64Array.from(codes, (code) => code ?? Number.NaN);
		return [name, new Tensor("float64", values, [codes.length, 1])];
	});
	const all = [...((await session.run(Object.fromEntries(feeds))).results!.data as Float64Array)];
	await session.release();
	const codes = all.map((code) => (Number.isNaN(code) ? null : code));
	return expressions.map((_, at) => codes.filter((_, i) => i % expressions.length === at));
}

function expectVectors(results: readonly Codes[]): void {
	for (const [at, { text, expected, tolerance }] of cases.entries()) {
		const wrong = expected.flatMap((code, row) => {
			const given = results[at]![row];
			const isNear =
				code !== null && typeof given === "number" && Math.abs(given - code) < tolerance * Math.abs(code);
			return isNear || Object.is(given, code) ? [] : [{ row, code, given }];
		});
		expect(wrong, text).toEqual([]);
	}
}

test("ONNX Runtime gives the shared vectors", { tags: "slow" }, async () => {
	expectVectors(await byOnnx(cases, inputs));
});

test("ONNX Runtime does not simplify arithmetic, and logarithms of powers are whole", async () => {
	const texts = ["x * 1.00000001", "x + 1e-50", "1 / x * 49", "floor(log10(x))", "floor(log2(x))"];
	const x = [0, 49, 0.001, 1000, 1e9, 1e15, 2 ** -29, 8, 2 ** 29, 2 ** 47];
	const expressions = texts.map((text) => checkExpression(text, new Map([["x", { kind: "number" }]])));
	const expected = expressions.map((expression) =>
		Array.from(evaluate(expression, new Map([["x", x]]), x.length), (code) =>
			Number.isNaN(code) ? null : code,
		),
	);
	expect(await byOnnx(expressions, { x })).toEqual(expected);
});

/** Imitates ONNX Runtime 1.19, whose `Log` first raises a subnormal number to the least normal one. */
class ClampingWriter extends OnnxWriter {
	override emit(...[operator, operands, ...rest]: Parameters<OnnxWriter["emit"]>): string {
		if (operator !== "Log") return super.emit(operator, operands, ...rest);
		return super.emit("Log", [super.emit("Max", [...operands, this.doubles([2 ** -1022])])], ...rest);
	}
}

test("logarithms of subnormal numbers are right in a runtime that clamps them", async () => {
	const types = new Map([["x", { kind: "number" } as const]]);
	const expressions = ["ln(x)", "log10(x)"].map((text) => checkExpression(text, types));
	const x = [5e-324, 1e-310, 2];
	expect(await byOnnx(expressions, { x }, new ClampingWriter(OPERATOR_SET))).toEqual(
		[Math.log, Math.log10].map((logarithm) => x.map((value) => expect.closeTo(logarithm(value), 9))),
	);
});

test.skipIf(!HAS_RUNTIMES)(
	"NumPy, in several blocks, and Python's ONNX Runtime give the shared vectors",
	{ tags: ["slow", "python"] },
	async () => {
		const folder = await mkdtemp(join(tmpdir(), "althing-expressions-"));
		onTestFinished(() => rm(folder, { recursive: true }));
		await writeFile(join(folder, "all.onnx"), graphOf(cases, Object.keys(inputs)));
		const script = `
import json, sys, numpy, onnxruntime
from althing_node.expressions import check_steps, evaluate
vectors = json.load(open(sys.argv[1]))
columns = {name: numpy.array(codes, float) for name, codes in vectors["inputs"].items()}
repeated, rows = {name: numpy.tile(codes, 11) for name, codes in columns.items()}, len(columns["x"])
for case in vectors["cases"]:
    check_steps(case["steps"], columns)
by_numpy = [evaluate(case["steps"], repeated, 11 * rows)[-rows:] for case in vectors["cases"]]
by_onnx = onnxruntime.InferenceSession("all.onnx").run(None, {name: codes[:, None] for name, codes in columns.items()})[0].T
print(json.dumps([[numpy.where(numpy.isnan(codes), None, codes).tolist() for codes in way] for way in (by_numpy, by_onnx)]))`;
		const ways: Codes[][] = JSON.parse(await python(["-c", script, VECTORS], folder));
		expect(ways).toHaveLength(2);
		for (const results of ways) expectVectors(results);
	},
);
