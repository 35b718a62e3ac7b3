/**
 * Estimates the cost of each PSI protocol for organizations with equally many keys. Reading the keys and
 * writing the result cost the same in all protocols and are left out.
 */

import { merkleRoot } from "../../../crypto/primitives/merkle.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import { TAG_BYTES } from "../../../crypto/psi/commonTags.ts";
import { HASH_BYTES } from "../../../crypto/psi/keyHash.ts";
import { cpuSecondsOf, type Effort, measured, type Sample } from "../../jobs/effort.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { PsiPlan } from "./countNoise.ts";
import type { PsiJob } from "./specification.ts";
import { exchangeByTransfer } from "./transfer/rehearsal.ts";
import { psiWorkerTasks } from "./workerTasks.ts";

const POINT_BYTES = 32;
/** Of a share in a table, with the table's room to spare. */
const SHARE_BYTES = 20;
/** Messages one after another: what both agree on, then points, and what has become of them. */
const ROUNDS = {
	x25519: 4,
	ristretto255: 5,
	oblivious_transfer: 7,
	shares_of_zero: 5,
	published_set: 5,
} as const;

/** @param keys of each organization */
export async function psiEffort(
	{ protocol, results }: Pick<PsiJob, "protocol" | "results">,
	organizations: number,
	keys: number,
): Promise<Effort> {
	const rounds = ROUNDS[protocol];
	if (protocol === "shares_of_zero") {
		// One organization blinds its keys, each other one multiplies them, and the first one unblinds what each returns.
		const others = organizations - 1;
		const { cpuSeconds } = await measured(BLINDED.x25519);
		if (results.atLeast !== undefined && results.atLeast < organizations)
			// Each one does so for itself, and is one of the others for everybody else.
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
	if (protocol !== "oblivious_transfer") {
		const { cpuSeconds, bytes } = await measured(BLINDED[protocol === "ristretto255" ? protocol : "x25519"]);
		return { cpuSeconds: cpuSeconds * keys, bytes: bytes * keys, rounds };
	}
	const { once, each } = await measured(transferred);
	return {
		cpuSeconds: once.cpuSeconds + each.cpuSeconds * keys,
		bytes: once.bytes + each.bytes * keys,
		rounds,
	};
}

type PerKey = Omit<Effort, "rounds">;

/** By each organization, own keys are blinded and then the other's: both do so at the same time. */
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

/** @param exchange one organization's part of it @returns bytes that are sent for each key */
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

/** It begins with an exchange of keys and a table of some size, however few keys are compared. */
const transferred: Sample<{ readonly once: PerKey; readonly each: PerKey }> = {
	name: "keys by oblivious_transfer",
	take: async () => {
		const [few, many] = [1, 40_000];
		const take = async (keys: number): Promise<PerKey> => {
			const hashes = () => randomBytes(HASH_BYTES * keys);
			const { receiver, sender } = await exchangeByTransfer([hashes(), hashes()]);
			return {
				cpuSeconds: receiver.cpuSeconds + sender.cpuSeconds,
				bytes: receiver.sentBytes + sender.sentBytes,
			};
		};
		const [small, large] = [await take(few), await take(many)];
		return {
			once: small,
			each: {
				cpuSeconds: Math.max(0, large.cpuSeconds - small.cpuSeconds) / (many - few),
				bytes: (large.bytes - small.bytes) / (many - few),
			},
		};
	},
};
