/**
 * A hook for caching deterministic work on public bytes. A real node computes everything itself. A simulation
 * of many members in one process can share the results, and must say so with its measurements.
 */
export interface PublicComputations {
	/** The result of `compute`, which must follow from `kind` and `inputs()` alone and must not be changed. */
	once<T>(kind: PublicComputation, inputs: () => readonly Uint8Array[], compute: () => T): T;
}

/** `statement`: decoded and its shape checked. `certificate`: its signatures. `opening`: every secret in it. */
export type PublicComputation = "statement" | "certificate" | "opening";

/** The default, which caches nothing. */
export const OWN_COMPUTATIONS: PublicComputations = { once: (_kind, _inputs, compute) => compute() };
