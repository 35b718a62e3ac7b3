/** What a run keeps on the disk of a large model before its first round, beside other jobs and over restarts. */
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { RunSurroundings, StartedJob } from "#node/jobs/runs/run.ts";
import { trainingRuns } from "#node/jobs/runs/training/trainingRun.ts";
import type { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { type Blobs, openBlobs } from "#node/store/blobs.ts";
import { encodeWriteAhead } from "#protocols/training/writeAhead.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { digitsJob, WHO } from "#test/src/techniques/training/federation.ts";
import { log } from "../jobsOptions.ts";
import { charterOf } from "../oneNode.ts";

const keys = Array.from({ length: WHO.participants }, () => signingKeyFromSeed(generateIdentitySeed()));
const participants = keys.map(({ peer }) => peer);
const spec = digitsJob({ model: { kind: "multilayer_perceptron", hidden: [1024, 1024] } });
const plan = planJob(spec, WHO) as SumPlan;
const SEED = new Uint8Array(32);
const parameters = () => new Float32Array(parameterCount((plan.planned as TrainingPlan).model)).fill(0.5);
const kind = trainingRuns({
	self: participants[0],
	tasks: () => undefined,
	charges: { reopen() {} },
} as unknown as LocalWork);

let directory: string;
let blobs: Blobs;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-run-"));
	blobs = await openBlobs(directory, new Uint8Array(32));
});

afterEach(() => rm(directory, { recursive: true }));

function open(jobId: string, records: readonly Uint8Array[] = []) {
	const start = { participants: participants.map((peer) => ({ response: { peer }, reveal: {} })) };
	const job = { jobId, spec, participants, participation: WHO, plan, start, later: [], records };
	const node = { self: keys[0], charter: charterOf(keys), blobs, log, nowMs: () => 0, attendedMs: () => 0 };
	return kind.open(
		{ ...job, federationId: "demo", seed: SEED, startingParameters: parameters() } as unknown as StartedJob,
		{
			...node,
			timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 60_000 },
			network: {},
		} as unknown as RunSurroundings,
	);
}

async function stored(): Promise<string[]> {
	return (await readdir(directory, { recursive: true })).filter((name) => name.includes("/"));
}

it("shares a first model with jobs that begin alike, until the last of them needs it no more", async () => {
	const [first, second] = [await open("one"), await open("two")];
	expect(await stored()).toHaveLength(1);
	await first.stop();
	expect(await stored()).toHaveLength(1);
	await second.stop();
	expect(await stored()).toEqual([]);
});

it("leaves the first model where a round that came to nothing has it as its result", async () => {
	const state = plan.initialState("one", SEED, parameters());
	const hash = await blobs.put(state);
	const content = {
		jobId: "one",
		round: 0,
		outcome: "void" as const,
		attempt: 0,
		survivors: [],
		stateHash: sha256(state),
		beacon: SEED,
		metrics: {},
		previous: SEED,
	};
	const slot = { scope: "demo", subject: "result", instance: "one/0", attempt: 0 };
	const votes = { slot, value: SEED, votes: [] };
	const records = [encodeWriteAhead({ kind: "certified", result: { content, proof: { votes } } }).record];
	const run = await open("one", records);
	expect(run.round).toBe(1);
	await run.stop();
	expect(await blobs.has(hash)).toBe(true);
});
