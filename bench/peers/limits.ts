/** Measures the machine's primitives, and derives a lower bound for each workload from them. */
import { availableParallelism } from "node:os";
import { launchedIn, memoryOf } from "../processes.ts";
import { amount } from "../results/results.ts";
import type { Runner } from "./runner.ts";

export const SITES = 5;
export const CORES = availableParallelism();
/** Round trips to the coordinator in secure aggregation: keys, shares, masked inputs and unmasking. */
const EXCHANGES = 4;

/** The name, unit and unit size of each primitive. Rates are per core. */
const PRIMITIVES = {
	copyBytesPerSecond: ["memory copy", "GB/s", 1e9],
	aesBytesPerSecond: ["AES-256-CTR", "GB/s", 1e9],
	agreementSeconds: ["X25519", "µs", 1e-6],
	flopsPerSecond: ["matrix products", "GFLOP/s", 1e9],
	loopbackBytesPerSecond: ["loopback", "GB/s", 1e9],
	roundTripSeconds: ["round trip", "µs", 1e-6],
	fsyncSeconds: ["fsync", "ms", 1e-3],
	startSeconds: ["bare Node's start", "ms", 1e-3],
	rssMB: ["its RSS", "MB", 1],
	pssMB: ["its PSS", "MB", 1],
} as const;

/** The measured primitives, with NaN for a failed measurement. */
export type Primitives = Readonly<Record<keyof typeof PRIMITIVES, number>>;

export async function measurePrimitives(runner: Runner): Promise<Primitives> {
	const program = runner.node("primitives", { bareNodes: SITES });
	const node = await runner.measure("primitives", "Node", program, async ({ pid, next }) => {
		const { event: _, ...rates } = await next("result");
		const { rssMB, pssMB } = memoryOf(launchedIn(pid));
		return { ...rates, rssMB: rssMB / SITES, pssMB: pssMB / SITES };
	});
	const blas = await runner.measure("primitives", "NumPy", runner.python("numeric", "matrix_rate", {}));
	const figures = { ...node.figures, ...blas.figures };
	return Object.fromEntries(
		Object.keys(PRIMITIVES).map((key) => [key, figures[key] ?? Number.NaN]),
	) as Primitives;
}

export function describePrimitives(primitives: Primitives): { primitive: string; measured: string }[] {
	return Object.entries(PRIMITIVES).map(([key, [primitive, unit, size]]) => ({
		primitive,
		measured: amount(primitives[key as keyof Primitives] / size, unit),
	}));
}

/**
 * Returns the CPU seconds to mask a vector: a key agreement and a keystream per neighbor, the self-mask
 * keystream, and one pass.
 */
export function maskingSeconds(machine: Primitives, neighbours: number, vectorBytes: number): number {
	return (
		neighbours * machine.agreementSeconds +
		((neighbours + 1) * vectorBytes) / machine.aesBytesPerSecond +
		vectorBytes / machine.copyBytesPerSecond
	);
}

/** Returns the CPU seconds to read every participant's vector and remove its self mask. */
export function unmaskingSeconds(machine: Primitives, participants: number, vectorBytes: number): number {
	return participants * vectorBytes * (1 / machine.aesBytesPerSecond + 1 / machine.copyBytesPerSecond);
}

/**
 * Counts the operations for one record's gradient: the forward pass, the weight gradients, and the input
 * gradients of all layers but the first.
 * @param multiplications the number in each layer's forward pass
 */
export function gradientFlops(multiplications: readonly number[]): number {
	return multiplications.reduce((sum, count, layer) => sum + 2 * count * (layer === 0 ? 2 : 3), 0);
}

/**
 * Returns the limit for a round of a perceptron with these layer widths, with all nodes on this machine. CPU
 * time is their total.
 */
export function roundLimit(
	machine: Primitives,
	sites: number,
	{ widths, expectedBatch }: { readonly widths: readonly number[]; readonly expectedBatch: number },
): { readonly cpuSeconds: number; readonly seconds: number } {
	const layers = widths.slice(1).map((outputs, layer) => (widths[layer]! + 1) * outputs);
	const vectorBytes = 4 * layers.reduce((sum, count) => sum + count);
	const cpuSeconds =
		(expectedBatch * gradientFlops(layers)) / machine.flopsPerSecond +
		sites * maskingSeconds(machine, sites - 1, vectorBytes) +
		unmaskingSeconds(machine, sites, vectorBytes) +
		(2 * (sites - 1) * vectorBytes) / machine.loopbackBytesPerSecond;
	const waitSeconds = EXCHANGES * machine.roundTripSeconds + machine.fsyncSeconds;
	return { cpuSeconds, seconds: cpuSeconds / Math.min(CORES, sites) + waitSeconds };
}
