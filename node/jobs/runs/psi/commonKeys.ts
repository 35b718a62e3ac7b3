/** Drives the multi-party PSI protocol on this node, for PSI jobs and for record alignment. */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import type { Packet } from "#node/network/port.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import { charterHash } from "#protocols/federation/index.ts";
import {
	blobsNeeded,
	decodeManyMessage,
	encodeManyMessage,
	type Learned,
	type ManyMessage,
	type ManyOutput,
	type ManyTask,
	type ManyTaskResult,
	multiPartyPsi,
} from "#protocols/psi/many/index.ts";
import { shownCount } from "#src/techniques/psi/shownCount.ts";
import { type KeyMeter, listIdOf } from "../../admission/keyQuota.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { JobChannel } from "../jobChannel.ts";
import type { RoundUsage } from "../roundMeter.ts";
import { type RunSurroundings, type StartedJob, storedFor } from "../run.ts";

export interface Comparison {
	/** The network channel, and the kind of the journal records. */
	readonly name: RecordKind;
	/**
	 * The parties, in the same order at every node. The first computes the intersection and always learns it.
	 */
	readonly parties: readonly PeerId[];
	readonly recipients: readonly PeerId[];
	/** The number of organizations that must hold a key. Defaults to all. */
	readonly atLeast?: number | undefined;
	/** The protocol fails if the intersection is smaller than this. */
	readonly fewest: number;
	/** The maximum number of records per organization. */
	readonly maximumRecords: number;
	/** A tighter limit on the recipients' lists. */
	readonly maximumKeysQueried?: number | undefined;
	/** Returns the 32-byte hashes of this organization's keys, in an order that reveals nothing. */
	hash(): Promise<Uint8Array>;
	/**
	 * Stores the intersection.
	 * @param common as `tagsFor` expects it
	 */
	list(common: Uint8Array): Promise<Learned>;
	onOutput(output: ManyOutput): void | Promise<void>;
}

export class CommonKeys {
	/** Counts the other parties' keys, and halts the comparison at the yearly quota. */
	readonly meter: KeyMeter;
	readonly #job: StartedJob;
	readonly #site: LocalWork;
	readonly #comparison: Comparison;
	readonly #machine: ReturnType<typeof multiPartyPsi>;
	readonly #channel: JobChannel<ManyMessage, ManyTask, ManyTaskResult, ManyOutput, PersistedStep>;

	/**
	 * @param writeAheads the protocol's write-ahead records, in order
	 * @throws AlthingError `psi.bad_record`, `psi.lost_result`
	 */
	static async open(
		job: StartedJob,
		node: RunSurroundings,
		site: LocalWork,
		comparison: Comparison,
		writeAheads: readonly Uint8Array[],
	): Promise<CommonKeys> {
		const stored = await storedFor(blobsNeeded(writeAheads), node);
		const meter = await site.keyQuota.meter(job, (reason) => node.onEvent({ kind: "waits", reason }));
		return new CommonKeys(job, node, site, comparison, writeAheads, stored, meter);
	}

	private constructor(
		job: StartedJob,
		node: RunSurroundings,
		site: LocalWork,
		comparison: Comparison,
		writeAheads: readonly Uint8Array[],
		stored: ReadonlyMap<string, Uint8Array>,
		meter: KeyMeter,
	) {
		const { name, parties, recipients, atLeast, fewest, maximumRecords, onOutput } = comparison;
		const { jobId, plan, seed, spec } = job;
		const maximumKeys = shownCount(maximumRecords);
		this.meter = meter;
		this.#job = job;
		this.#site = site;
		this.#comparison = comparison;
		this.#machine = multiPartyPsi({
			self: node.self,
			jobId,
			parties,
			planHash: hashFields(
				"althing/common-keys/1",
				plan.hash,
				charterHash(node.charter),
				seed,
				...parties,
				"learn",
				...recipients,
			),
			recipients,
			atLeast,
			fewest,
			maximumKeys,
			maximumKeysQueried: Math.min(maximumKeys, comparison.maximumKeysQueried ?? maximumKeys),
			phaseTimeoutMs: spec.aggregation.phaseTimeoutMs,
			random: randomBytes,
			writeAheads,
			stored,
		});
		this.#channel = new JobChannel(this.#machine, node, {
			name,
			encode: encodeManyMessage,
			decode: decodeManyMessage,
			execute: (task) => this.#execute(task),
			onOutput: async (output) => {
				if (output.kind === "done" || output.kind === "ended") await meter.stop();
				if (!meter.overrides(output)) await onOutput(output);
			},
		});
	}

	/** Whether this organization has its output. */
	get parties(): readonly PeerId[] {
		return this.#comparison.parties;
	}

	get done(): boolean {
		return this.#machine.done;
	}

	get learned(): Learned | undefined {
		return this.#machine.learned;
	}

	start(): void {
		this.#channel.start();
	}

	/**
	 * @returns false if the job's inbox is full
	 * @throws AlthingError `psi.malformed`
	 */
	receive(from: PeerId, packet: Packet): boolean {
		return this.#channel.receive(from, packet);
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.#channel.connectivity(peer, connected);
	}

	/** Returns the usage since the last call. */
	usage(): RoundUsage {
		return this.#channel.usage();
	}

	/** Resolves when all write-ahead records are durable. */
	async stop(): Promise<void> {
		await this.#channel.stop();
		await this.meter.stop();
	}

	async #execute(task: ManyTask): Promise<ManyTaskResult> {
		switch (task.kind) {
			case "hash":
				return { kind: "hashed", hashes: await this.#comparison.hash() };
			case "compute": {
				const { work, queried } = task;
				if (queried !== undefined) {
					const { secret, ...length } = queried;
					await this.meter.count({ id: listIdOf(secret), ...length });
				}
				return { kind: "computed", bytes: await this.#site.onKeys(this.#job, "runKeyWork", work) };
			}
			case "list":
				return { kind: "listed", learned: await this.#comparison.list(task.common) };
		}
	}
}
