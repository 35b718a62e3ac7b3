import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { RoundBlobs } from "#node/jobs/runs/training/roundBlobs.ts";
import { openBlobs } from "#node/store/blobs.ts";

/** Stores a state and secrets for rounds 3 to 5. */
async function jobWith(hasModel: boolean) {
	const directory = await mkdtemp(join(tmpdir(), "althing-round-blobs-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const blobs = await openBlobs(directory, new Uint8Array(32));
	const rounds = new RoundBlobs(blobs, "job", hasModel);
	const hashes = new Map<string, string>();
	for (const kind of ["state", "secrets"] as const)
		for (const round of [3, 4, 5]) {
			const hash = await blobs.put(Buffer.from(`${kind} ${round}`));
			hashes.set(`${kind} ${round}`, hash);
			rounds.note({ kind, round, hash });
		}

	const stored = async () => {
		const has = await Promise.all([...hashes.values()].map((hash) => blobs.has(hash)));
		return [...hashes.keys()].filter((_, i) => has[i]);
	};
	return { blobs, rounds, hashes, stored };
}

it("deletes the blobs of earlier rounds, and all secrets at the end", async () => {
	const { rounds, stored } = await jobWith(true);
	await rounds.releaseBefore(4, false);
	expect(await stored()).toEqual(["state 4", "state 5", "secrets 4", "secrets 5"]);
	await rounds.releaseBefore(4, true);
	expect(await stored()).toEqual(["state 4", "state 5"]);
});

it("keeps a state that a model holds, or that a later round repeats", async () => {
	const { blobs, rounds, hashes, stored } = await jobWith(true);
	await blobs.hold("another job's model", [hashes.get("state 3")!]);
	rounds.note({ kind: "state", round: 6, hash: hashes.get("state 4")! });
	await rounds.releaseBefore(6, false);
	expect(await stored()).toEqual(["state 3", "state 4"]);
});

it("keeps the states of a job without a model", async () => {
	const { rounds, stored } = await jobWith(false);
	await rounds.releaseBefore(6, false);
	expect(await stored()).toEqual(["state 3", "state 4", "state 5"]);
});
