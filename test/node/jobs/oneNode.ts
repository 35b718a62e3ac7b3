/** One node's jobs over a real store, on a network that a test plays the other members of. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vi } from "vitest";
import { encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import {
	generateIdentitySeed,
	type PeerId,
	type SigningKey,
	signingKeyFromSeed,
} from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { withSumProtection } from "#node/jobs/admission/sumProtection.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import type { Packet } from "#node/network/port.ts";
import { openStore, type Store } from "#node/store/index.ts";
import {
	type AgreementMessage,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type JobProposal,
	jobIdOf,
	signProposal,
} from "#protocols/agreement/index.ts";
import { type Charter, charterHash, rulesSchema } from "#protocols/federation/index.ts";
import { recordsThatCount } from "#protocols/training/index.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { NO_TRAINERS } from "./jobsOptions.ts";

const OFFERED = { trainingRows: 400, heldOutRows: 100, description: digitsJob().data.description };
const FEDERATION = "ab".repeat(32);
const ignored = { inc() {}, set() {}, observe() {} };
const log = { child: () => log, info() {}, warn() {}, debug() {}, error() {} } as never;

/** A charter among members of these keys. */
export function charterOf(
	keys: readonly SigningKey[],
	rules: object = {},
	names: readonly string[] = [],
): Charter {
	const members = keys.map(({ peer }, place) => ({
		peer,
		joinedVersion: 1,
		organization: names[place] ?? "Org",
		declared: {},
		addresses: [],
	}));
	return {
		format: "althing/charter/1",
		federation: "demo",
		version: 5,
		previous: new Uint8Array(32),
		members: members.sort((a, b) => (a.peer < b.peer ? -1 : 1)),
		rules: rulesSchema.parse(rules),
		createdAt: new Date(0).toISOString(),
		changes: [],
	};
}

type Handler = (from: PeerId, channel: string, packet: Packet) => void;

/** Five members; the node is the first of them. */
export class OneNode {
	readonly keys = Array.from({ length: 5 }, () => signingKeyFromSeed(generateIdentitySeed()));
	/** What the node said, in order: recipient and message. */
	readonly said: { readonly to: PeerId; readonly message: AgreementMessage }[] = [];
	readonly fatal: unknown[] = [];
	/** Called as soon as the node listens. */
	whenListening = () => {};
	nowMs = 0;
	/** Whether the node has the data set of the jobs: then a person decides, otherwise it refuses them. */
	hasData = false;
	/** Of the charter, where they are not as usual. */
	rules: object = {};
	readonly earlierCharters: Charter[] = [];
	#jobs: Jobs | undefined;
	#directory = "";
	#store: Store | undefined;
	#handler: Handler | undefined;

	get jobs(): Jobs {
		return this.#jobs as Jobs;
	}

	async open(): Promise<void> {
		if (this.#directory === "") this.#directory = await mkdtemp(join(tmpdir(), "althing-jobs-"));
		this.#store = await openStore({ directory: this.#directory, key: new Uint8Array(32).fill(3) });
		const records = new Map<string, readonly Uint8Array[]>(await this.journal());
		for (const [kind, written] of records)
			if (kind.startsWith("training/")) records.set(kind, recordsThatCount(written));
		const charter = this.charter;
		this.#jobs = await Jobs.open({
			of: "federation",
			self: this.#key(0),
			network: this.#network(),
			store: this.#store,
			pool: {
				tell() {},
				run: async (task: Extract<WorkerTask, { kind: "plan" }>) => ({
					kind: "planned",
					plan: techniqueOf(task.spec).plan(task.spec, task.participation),
				}),
			} as never,
			datasets: {
				get: () => undefined,
				forAdmission: () => (this.hasData ? { ...OFFERED, exactSizes: OFFERED } : undefined),
				streams: { forget: async () => {} },
				attachedJobs: NO_TRAINERS,
				deliveries: { pin: async () => {}, rangeOf: () => undefined },
			} as never,
			budgets: {
				ledger: {
					plans: { affords: () => true },
					account: () => undefined,
					chargesOf: () => [],
					history: () => [],
					jobs: { listCharges: () => [] },
					tokenOf() {},
					seatOf: (peer: PeerId) => peer,
				},
				commitments: {
					add() {},
					has: () => false,
					awaitRestoring() {},
					besides: () => [],
					leaveRoomFor: () => true,
				},
			} as never,
			siteStates: { settle: async () => {} } as never,
			evaluatedModels: { withDerivation: async (spec: unknown) => spec } as never,
			startingModels: {} as never,
			policy: {
				maximumEpsilon: 100,
				maximumDelta: 1,
				techniques: ["federated_learning"],
				dataSets: "all",
				maximumParameters: 1e6,
				maximumMemoryMiB: 256,
				exactResultsPerYear: 100,
				keysQueriedPerYear: 50_000,
				autoApproveJobs: false,
				exactDisclosures: "allow",
			},
			characteristics: {},
			limits: { running: 2, taskSeconds: 60, messageBytes: 2 ** 26 },
			timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 60_000 },
			gatherMs: 1000,
			resultsDirectory: this.#directory,
			federationId: FEDERATION,
			charter: () => charter,
			charterByHash: (hash) =>
				this.earlierCharters.find((one) => equalBytes(charterHash(one), hash)) ?? charter,
			records,
			log,
			nowMs: () => this.nowMs,
			metrics: new Proxy({}, { get: () => ignored }) as never,
			publish: () => {},
			onRound: async () => {},
			onFatal: (error) => this.fatal.push(error),
		});
	}

	/** Writes records as if a run of the job had. */
	async write(kind: string, records: readonly Uint8Array[]): Promise<void> {
		for (const record of records) await this.#store?.journal.append(kind as RecordKind, record);
	}

	/** The disk loses the store's index while the node is closed. */
	async loseIndex(): Promise<void> {
		await rm(join(this.#directory, "index"), { recursive: true });
	}

	/** Of files that jobs need while they are under way. */
	filesOf(jobId: string): string {
		return join(this.#directory, ".under-way", jobId);
	}

	/** Ends the process, as far as the jobs can tell; what it promised stays. */
	async close(): Promise<void> {
		await this.jobs.stop();
		await this.#store?.close();
	}

	async end(): Promise<void> {
		await this.close();
		await rm(this.#directory, { recursive: true });
	}

	get charter(): Charter {
		return charterOf(this.keys, this.rules);
	}

	/** Until the node has told the others what it thinks of these jobs. */
	async untilAnswered(...proposals: JobProposal[]): Promise<void> {
		for (const jobId of proposals.map(jobIdOf))
			await vi.waitUntil(
				() =>
					this.said.some(({ message }) => message.kind === "response" && message.response.jobId === jobId),
				{ timeout: 30_000 },
			);
	}

	/** Bodies of the journal's records by kind, in order. */
	async journal(): Promise<Map<string, Uint8Array[]>> {
		const records = new Map<string, Uint8Array[]>();
		for await (const { kind, body } of (this.#store as Store).journal.replay())
			records.set(kind, [...(records.get(kind) ?? []), body]);
		return records;
	}

	/** @param by place of the member that submits it */
	proposal(by: number, spec = digitsJob()): JobProposal {
		return signProposal(this.#key(by), {
			federationId: FEDERATION,
			charterHash: charterHash(this.charter),
			spec: encodeCanonical(withSumProtection(spec, this.charter) as never),
			createdAt: new Date().toISOString(),
			nonce: randomBytes(16),
		});
	}

	/** A member's message about a job arrives. */
	hear(
		from: number,
		proposal: JobProposal,
		message: AgreementMessage = { kind: "proposal", proposal, generation: 0 },
	): void {
		const packet = { body: encodeAgreementMessage(message) };
		this.#handler?.(this.#key(from).peer, `agreement/${jobIdOf(proposal)}`, packet);
	}

	#key(place: number): SigningKey {
		return this.keys[place] as SigningKey;
	}

	#network() {
		return {
			self: this.#key(0).peer,
			versions: { of: () => ({}), allowsFastRounds: () => false },
			send: async (to: PeerId, channel: string, { body }: Packet) => {
				if (channel.startsWith("agreement/")) this.said.push({ to, message: decodeAgreementMessage(body) });
			},
			onMessage: (prefix: string, handler: Handler) => {
				if (prefix === "agreement/") {
					this.#handler = handler;
					this.whenListening();
				}
				return () => {};
			},
			onAnnouncement: () => () => {},
			onPeerChange: () => () => {},
			peers: () => [],
			announce: async () => {},
			request: async () => ({ body: new Uint8Array(0) }),
			onRequest: () => () => {},
		};
	}
}
