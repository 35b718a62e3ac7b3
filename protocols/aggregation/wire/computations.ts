/**
 * A hook for caching deterministic work on public bytes. A real node computes everything itself. A simulation
 * of many members in one process can share the results, and must say so with its measurements.
 */
export interface PublicComputations {
	/**
	 * Returns the result of `compute`, which must depend only on `kind` and `inputs()`. The result must not be
	 * modified.
	 */
	once<T>(kind: PublicComputation, inputs: () => readonly Uint8Array[], compute: () => T): T;
}

/**
 * The kinds of computation: `statement` decodes a statement and checks its shape, `certificate` verifies a
 * certificate's signatures, and `opening` verifies every secret in an opening.
 */
export type PublicComputation = "statement" | "certificate" | "opening";

/** The default, which caches nothing. */
export const OWN_COMPUTATIONS: PublicComputations = { once: (_kind, _inputs, compute) => compute() };
