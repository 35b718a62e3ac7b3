/** Goes around the kernel's charge, for tests of what comes before or after it. */
import type { LocalContribution } from "#src/jobs/sumRounds.ts";
import type { Noised, Released } from "#src/privacy/kernel/opaque.ts";
import { seal, unseal } from "#src/privacy/kernel/sealing.ts";

export function opened<Value>(noised: Noised<Value>) {
	return unseal(noised).value as Released<Value>;
}

export function vectorOf({ output }: Pick<LocalContribution, "output">) {
	return opened(output).vector;
}

/** A contribution without noise. */
export function exactContribution(vector: Uint32Array, publicPart?: Uint8Array) {
	return { kind: "contribution", output: seal({ vector, publicPart }, []) } as const;
}
