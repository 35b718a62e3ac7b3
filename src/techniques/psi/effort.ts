/**
 * Estimates the cost of each PSI protocol for organizations with equally many keys. Reading the keys and
 * writing the result cost the same in all protocols and are left out.
 */

import { merkleRoot } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { TAG_BYTES } from "#crypto/psi/commonTags.ts";
import { HASH_BYTES } from "#crypto/psi/keyHash.ts";
import { cpuSecondsOf, type Effort, measured, type Sample } from "../../jobs/effort.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { PsiPlan } from "./countNoise.ts";
import type { PsiJob } from "./specification.ts";
import { psiWorkerTasks } from "./workerTasks.ts";

const POINT_BYTES = 32;
/** The bytes per share in a table, including the table's overhead. */
const SHARE_BYTES = 20;

/**
 * Estimates the cost of a PSI job.
 * @param keys the number of keys at each organization
 */
export async function psiEffort(
	{ protocol, results }: Pick<PsiJob, "protocol" | "results">,
	organizations: number,
	keys: number,
): Promise<Effort> {
	const rounds = protocol === "x25519" ? 4 : 5;
	if (protocol === "shares_of_zero") {
		// One organization blinds its keys, each other one multiplies them, and the first one unblinds what each returns.
		const others = organizations - 1;
		const { cpuSeconds } = await measured(BLINDED.x25519);
		if (results.atLeast !== undefined && results.atLeast < organizations)
			// Each party is the hub of its own session and a spoke in all the others.
			return {
				cpuSeconds: (cpuSeconds / 2) * (1 + 3 * others) * keys,
				bytes: (2 * POINT_BYTES + SHARE_BYTES) * others * keys,
				rounds: rounds + 2,
			};
		return {
			cpuSeconds: (cpuSeconds / 2) * (2 + others) * keys,
			bytes: 2 * POINT_BYTES * others * keys,
			rounds,
		};
	}
	const { cpuSeconds, bytes } = await measured(BLINDED[protocol === "ristretto255" ? protocol : "x25519"]);
	return { cpuSeconds: cpuSeconds * keys, bytes: bytes * keys, rounds };
}

type PerKey = Omit<Effort, "rounds">;

/** Both parties blind their own keys and then each other's, in parallel. */
const BLINDED = {
	x25519: sampleOf("x25519", 512, async (job, blind, hashes) => {
		const { result: points } = await psiWorkerTasks.blind(job, { blind, hashes });
		await psiWorkerTasks.blindAgain(job, { blind, points });
		return POINT_BYTES + TAG_BYTES;
	}),
	ristretto255: sampleOf("ristretto255", 256, async (job, blind, hashes) => {
		const { result: points } = await psiWorkerTasks.blind(job, { blind, hashes });
		const { result: key } = await psiWorkerTasks.keyOf(job, { blind });
		const about = { exchange: new Uint8Array(HASH_BYTES), prover: "self", chunk: 0 };
		const theirs = { root: merkleRoot([points]), chunks: 1 };
		const task = { blind, points, path: new Uint8Array(), theirs, about };
		const { elements, proof } = (await psiWorkerTasks.answer(job, task)).result;
		await psiWorkerTasks.confirm(job, { points, elements, proof, key, about });
		return 2 * POINT_BYTES;
	}),
} as const;

/** @param exchange runs one party's side, and returns the bytes sent per key */
function sampleOf(
	protocol: PsiJob["protocol"],
	keys: number,
	exchange: (job: LocalJob<PsiJob, PsiPlan>, blind: Uint8Array, hashes: Uint8Array) => Promise<number>,
): Sample<PerKey> {
	return {
		name: `keys by ${protocol}`,
		take: async () => {
			const job = { spec: { protocol } } as LocalJob<PsiJob, PsiPlan>;
			const { value: bytes, cpuSeconds } = await cpuSecondsOf(() =>
				exchange(job, randomBytes(32), randomBytes(HASH_BYTES * keys)),
			);
			return { cpuSeconds: cpuSeconds / keys, bytes };
		},
	};
}
