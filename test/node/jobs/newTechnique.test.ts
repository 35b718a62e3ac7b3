/** A technique that is a value and a line in the list: nodes run its jobs from the file to the answer. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { generateIdentitySeed, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import { uniqueValue, valueShare } from "#crypto/threshold/uniqueValue.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import { StartBeacons } from "#node/jobs/runtime/startBeacons.ts";
import { RoundHistory } from "#node/jobs/state/roundHistory.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { type BeaconOccasion, beaconName } from "#node/threshold/requests/jobBeacons.ts";
import { KeyUses } from "#node/threshold/requests/keyUses.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { blankRows } from "#src/data/blankRecords.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { dealKey } from "../../crypto/threshold/dealtKey.ts";
import { FEDERATION, jobsOptions, log, NO_TRAINERS } from "./jobsOptions.ts";
import { charterOf } from "./oneNode.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	...(await import("../../samples/tally/technique.ts")),
}));

const FILE = "name: how-many\ntechnique: tally\ndata: { set: patients }\n";
const keys = Array.from({ length: 4 }, () => signingKeyFromSeed(generateIdentitySeed()));
const charter = charterOf(keys, {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
	dataRequirements: { minimumRecords: 1 },
});
/** Every payload exceeds this limit, and passes only because its job has allowed it. */
const world = new SimulatedWorld({ clock: realClock, seed: 1, maxBlobBytes: 1 });
const fatal: unknown[] = [];
const nodes: { readonly jobs: Jobs; readonly store: Store; readonly keyUses: KeyUses }[] = [];
const members = charter.members.map(({ peer }) => peer);
const dealt = dealKey({ holders: members, threshold: 3 });
let directory: string;

/** A member with so many records. */
async function openNode(self: SigningKey, records: number) {
	const store = await openStore({ directory: join(directory, `${records}`), key: new Uint8Array(32) });
	const budgets = new Budgets({ journal: store.journal, records: [], defaults: { epsilon: 1, delta: 1e-6 } });
	await budgets.openAccount("patients");
	const description = { label: { kind: "none" }, features: { count: 1 } };
	const dataset = { description, trainingRows: records, heldOutRows: 0, splitKey: new Uint8Array(32) };
	const network = world.join(self.peer, { classify: () => "member" });
	const keyUses = new KeyUses({
		self,
		key: () => ({ keyset: dealt.keyset, share: dealt.shares[members.indexOf(self.peer)] }),
		autoApproveOpenings: false,
		isDue: (occasion) => jobs.isDue(occasion),
		released: async () => undefined,
		releasedJobs: async () => [],
		store,
		log,
		nowMs: () => performance.now(),
		publish: () => {},
		onError: (error) => fatal.push(error),
	});
	const chain = { federationId: FEDERATION, head: charter, links: [] };
	await keyUses.open(network as never, { chain, organizations: () => new Map() } as never);
	const jobs: Jobs = await Jobs.open(
		jobsOptions({
			self,
			network,
			beacons: keyUses.beacons,
			store,
			budgets,
			charter,
			directory,
			technique: "tally",
			datasets: {
				get: () => dataset,
				forAdmission: () => ({ ...dataset, exactSizes: dataset }),
				streamed: () => undefined,
				requireUnchanged: async () => {},
				records: async () => blankRows(1, { rows: records }),
				streams: { forget: async () => {} },
				attachedJobs: NO_TRAINERS,
				deliveries: { pin: async () => {}, rangeOf: () => undefined },
			} as never,
			onFatal: (error) => fatal.push(error),
		}),
	);
	nodes.push({ jobs, store, keyUses });
}

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-technique-"));
	for (const [place, key] of keys.entries()) await openNode(key, 10 ** place);
});

afterAll(async () => {
	await Promise.all(nodes.map(({ jobs }) => jobs.stop()));
	await Promise.all(nodes.map(({ keyUses }) => keyUses.stop()));
	for (const { store } of nodes) await store.close();
	await rm(directory, { recursive: true });
});

it("is refused by its own keys, read, agreed on, summed, recorded and answered", {
	tags: "slow",
}, async () => {
	expect(() => parseAnyJob(`${FILE}model: { kind: tree }\n`, "job.yaml")).toThrow(
		/^job\.yaml:4:\d+: .*unknown key "model"/,
	);
	const [first] = nodes;
	const { id } = await first!.jobs.submit({ spec: parseAnyJob(FILE, "job.yaml") as never });
	for (const { jobs, store } of nodes) {
		await vi.waitUntil(async () => (await jobs.show({ job: id }).catch(() => {}))?.state === "completed", {
			timeout: 30_000,
		});
		expect(await jobs.show({ job: id })).toMatchObject({ answer: { records: 1111, sites: 4 }, round: 1 });
		// The record follows the state that is shown.
		await vi.waitFor(async () =>
			expect(await store.jobs.get(id)).toMatchObject({ technique: "tally", status: "completed" }),
		);
		expect(await store.audit.latest(9, { job: id })).toMatchObject([
			{ type: "job.proposed", facts: { technique: "tally" } },
			{ type: "job.accepted", facts: { by: "policy" } },
			{ type: "job.started" },
			{ type: "data.used" },
			{ type: "release.made", facts: { round: 0, contributors: 4, contributed: true } },
			{ type: "job.ended", facts: { state: "completed" } },
		]);
	}
	expect(fatal).toEqual([]);
	// The federation's key gave the beacons of the start and of the round: three holders together give the same.
	const key = publicKey(dealt.keyset, "beacon");
	const drawn = (occasion: BeaconOccasion) => {
		const name = beaconName(FEDERATION, occasion);
		const shares = dealt.shares.slice(1).map((share) => valueShare(dealt.keyset, name, share));
		return toHex(uniqueValue(name, shares));
	};
	for (const { store } of nodes) {
		const beacons: string[] = [];
		for await (const { body } of store.journal.replay(`training/${id}`)) {
			const promise = decodeWriteAhead(body);
			if (promise.kind !== "computed") continue;
			expect(promise.content.beaconKey).toEqual(key);
			beacons.push(toHex(promise.content.beacon));
		}
		expect(beacons).toEqual([drawn({ jobId: id, round: 0 })]);
		// Kept: the key may be another one by the time the job is taken up again.
		const start = { jobId: id, charterHash: new Uint8Array(32), participants: [], beaconKey: key };
		expect(toHex(await new StartBeacons(store, undefined).draw(start))).toBe(drawn({ jobId: id }));
	}
});

it("shows a job that ends while it is being read with its last round", { tags: "slow" }, async () => {
	const { jobs } = nodes[0]!;
	const { id: job } = await jobs.submit({ spec: { ...parseAnyJob(FILE, "job.yaml") } } as never);
	vi.spyOn(RoundHistory.prototype, "of").mockImplementationOnce(async () => {
		await vi.waitUntil(async () => (await jobs.status({ job })).state === "completed", { timeout: 60_000 });
		return [];
	});
	expect(await jobs.show({ job })).toMatchObject({ state: "completed", history: [{ round: 0 }] });
});
