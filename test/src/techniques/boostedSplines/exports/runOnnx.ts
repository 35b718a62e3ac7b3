/** Runs an exported file in ONNX Runtime. */
import { InferenceSession, Tensor } from "onnxruntime-node";

/** Returns the file's output as a row-major list. @param rows cells as texts, in which an empty number is missing */
export async function runOnnx(file: Uint8Array, rows: readonly Record<string, string>[]): Promise<number[]> {
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 4 });
	const feeds = session.inputMetadata.map((input) => {
		const names = input.name === "features" ? Object.keys(rows[0]!) : [input.name];
		const cells = rows.flatMap((row) => names.map((name) => row[name]!));
		const type = input.isTensor ? input.type : "string";
		const values = type === "string" ? cells : cells.map((cell) => (cell === "" ? Number.NaN : Number(cell)));
		return [input.name, new Tensor(type, values as string[], [rows.length, names.length])] as const;
	});
	try {
		const [output] = Object.values(await session.run(Object.fromEntries(feeds)));
		return [...(output!.data as Float32Array)];
	} finally {
		await session.release();
	}
}

/** Returns the largest difference, relative to the expected value where that is above 1. It is NaN if any value is. */
export function measureGap(found: readonly number[], expected: ArrayLike<number>): number {
	if (found.length !== expected.length) return Number.POSITIVE_INFINITY;
	return Math.max(
		...found.map((value, at) => Math.abs(value - expected[at]!) / Math.max(1, Math.abs(expected[at]!))),
	);
}
