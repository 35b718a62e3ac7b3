import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
	eigenvalueTolerance,
	factorErrors,
	factorInputs,
	upperPairs,
} from "#src/techniques/mpc/arithmetic/semidefinite.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { runInTheClear } from "../inTheClear.ts";

/** Whether a matrix passes with the factor that an honest party computes for it. */
function passes(matrix: readonly bigint[], size: number, largestDiagonal: bigint): boolean {
	const bounds = { size, largestDiagonal };
	const circuit = new StageCircuit("p127", { parties: 3, contributors: 1, isPrivate: false });
	circuit.output("errors", factorErrors(circuit, circuit.inputs("matrix", matrix.length), bounds)[0]!);
	const { factor, remainder } = factorInputs(matrix, bounds);
	if ([...factor, ...remainder].some((entry) => !(Math.abs(entry) <= 2 ** 51))) return false;
	const inputs = [{ matrix, factor: Array.from(factor, BigInt), remainder: Array.from(remainder, BigInt) }];
	return runInTheClear(circuit.build(), { inputs }).outputs.errors!.every((error) => error === 0n);
}

const gramOf = (rows: readonly (readonly number[])[], size: number, copies: bigint) =>
	upperPairs(size).map(([i, j]) => copies * BigInt(rows.reduce((sum, row) => sum + row[i]! * row[j]!, 0)));

it("passes the sums of products of any records, singular ones and those at the bound included", async () => {
	const value = fc.oneof(fc.constantFrom(-1024, 0, 1023, 1024), fc.integer({ min: -1024, max: 1024 }));
	const records = fc.array(fc.array(value, { minLength: 5, maxLength: 5 }), { maxLength: 8 });
	await fc.assert(
		fc.property(records, fc.constantFrom(1n, 125_000n), (rows, copies) =>
			passes(gramOf(rows, 5, copies), 5, BigInt(Math.max(1, rows.length)) * copies * 2n ** 20n),
		),
		{ seed: 1, numRuns: sampleSize(200) },
	);
});

it("passes the largest matrix of a regression, with all columns equal", () => {
	expect(passes(gramOf([new Array(66).fill(1024)], 66, 1_000_000n), 66, 1_000_000n * 2n ** 20n)).toBe(true);
});

it("refuses an indefinite matrix whose 2 x 2 minors are all positive", () => {
	const largest = 2n ** 36n;
	expect(eigenvalueTolerance({ size: 3, largestDiagonal: largest })).toBeLessThan(3.01);
	// The least eigenvalue is the diagonal less twice the other entries' magnitude.
	const matrix = (diagonal: bigint) => upperPairs(3).map(([i, j]) => (i === j ? diagonal : -largest / 2n));
	expect(passes(matrix(largest), 3, largest)).toBe(true);
	// Rounding each entry by one unit lowers an eigenvalue by 3 at most.
	expect(passes(matrix(largest - 3n), 3, largest)).toBe(true);
	expect(passes(matrix(largest - 4n), 3, largest)).toBe(false);
});
