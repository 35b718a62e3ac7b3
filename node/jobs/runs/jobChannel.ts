/**
 * Connects a protocol's state machine to the job's network channel and the journal. Write-ahead records are
 * durable before the messages that depend on them. Also measures each round's traffic and time.
 */
import { type ByteParts, partsOf } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Effects, Machine, PersistedStep } from "#protocols/contract.ts";
import { isDiskFull } from "../../api/diskFull.ts";
import type { RecordKind } from "../../api/restoreRules.ts";
import { type DriverOptions, MachineDriver } from "../../machineDriver.ts";
import type { Packet } from "../../network/port.ts";
import { isStoreFailure } from "../../store/index.ts";
import { jobErrorOf } from "./failures.ts";
import { RoundMeter, type RoundUsage } from "./roundMeter.ts";
import type { RunSurroundings } from "./run.ts";

/** A state machine that tracks connectivity. Its write-ahead records may refer to blobs. */
interface JobMachine<Message, Task, Result, Output, Step extends Uint8Array | PersistedStep<ByteParts>>
	extends Machine<Message, Task, Result, Output, Step> {
	connectivity(peer: PeerId, connected: boolean, nowMs: number): Effects<Message, Task, Output, Step>;
}

interface JobChannelOptions<Message, Task, Result, Output>
	extends Pick<DriverOptions<Message, Task, Result, Output, never>, "execute" | "onOutput" | "overlap"> {
	/** The network channel, and the kind of the journal records: see `channelOf`. */
	readonly name: RecordKind;
	readonly encode: (message: Message) => Uint8Array;
	/** @throws AlthingError if the bytes are not a message of this protocol */
	readonly decode: (body: Uint8Array) => Message;
	/** Overrides the node's handler. */
	readonly onFault?: RunSurroundings["onFault"];
	/** Whether messages may overtake earlier payloads. The protocol must accept them in any order. */
	readonly anyOrder?: boolean;
	/** Takes over a stored blob that the machine no longer needs. By default, its memory is freed. */
	readonly takeSpent?: (blob: ByteParts) => void;
}

export class JobChannel<Message, Task, Result, Output, Step extends Uint8Array | PersistedStep<ByteParts>> {
	readonly #machine: JobMachine<Message, Task, Result, Output, Step>;
	readonly #decode: (body: Uint8Array) => Message;
	readonly #driver: MachineDriver<Message, Task, Result, Output, Step>;
	readonly #meter: RoundMeter;
	/** The payloads in transit, by recipient, each with its message. */
	readonly #sending = new Map<PeerId, Map<Uint8Array, Uint8Array>>();
	#isStopped = false;
	/** Sends a message outside of a state machine step. */
	readonly send: (to: PeerId, message: Message, blob?: Uint8Array) => Promise<void>;

	constructor(
		machine: JobMachine<Message, Task, Result, Output, Step>,
		{ network, journal, blobs, log, nowMs, attendedMs, onFault, onFailed }: RunSurroundings,
		{
			name,
			encode,
			decode,
			execute,
			anyOrder: overtakes,
			takeSpent = (blob) => partsOf(blob).forEach(releaseMemory),
			...options
		}: JobChannelOptions<Message, Task, Result, Output>,
	) {
		this.#machine = machine;
		this.#decode = decode;
		this.#meter = new RoundMeter(nowMs);
		this.send = (to, message, blob) => {
			const body = encode(message);
			if (blob === undefined) {
				this.#meter.countSent({ body });
				return network.send(to, name, { body }, { overtakes, unhurried: true });
			}
			return this.#sendOnce(to, { body, blob }, (packet) => {
				this.#meter.countSent(packet);
				return network.send(to, name, packet);
			});
		};
		let blobsWritten = Promise.resolve();
		this.#driver = new MachineDriver(machine, {
			persist: async (step) => {
				const { record, blob, isBlobSpent }: PersistedStep<ByteParts> =
					step instanceof Uint8Array ? { record: step } : step;
				// A step's records are written concurrently. One without a blob must not overtake one that is waiting
				// for its blob.
				blobsWritten = Promise.all([blobsWritten, blob && blobs.put(blob)]).then(() => {});
				await blobsWritten;
				if (blob !== undefined && isBlobSpent === true) takeSpent(blob);
				await journal.append(name, record);
			},
			send: this.send,
			onFault,
			execute: async (task) => {
				try {
					return await execute(task);
				} catch (error) {
					if (isStoreFailure(error) || isDiskFull(error)) onFailed(error);
					const failure = jobErrorOf(error);
					// A spent budget is no fault, and the job's reason already says so.
					if (failure.cause !== undefined && !failure.code.startsWith("budget.") && !this.#isStopped)
						log.error({ err: error, channel: name }, "a task failed");
					throw failure;
				}
			},
			onError: onFailed,
			onUndelivered: (to, error) =>
				log.debug({ peer: to, err: error, channel: name }, "message not delivered"),
			nowMs: attendedMs,
			...options,
		});
	}

	/**
	 * Skips a payload that is already in transit. Otherwise repeated requests for a slow transfer would slow it
	 * further.
	 */
	async #sendOnce(
		to: PeerId,
		packet: Packet & { readonly blob: Uint8Array },
		send: (packet: Packet) => Promise<void>,
	): Promise<void> {
		const { body, blob } = packet;
		const sending = this.#sending.getOrInsert(to, new Map());
		const underWay = sending.get(blob);
		if (underWay !== undefined && equalBytes(underWay, body)) return;
		sending.set(blob, body);
		try {
			await send(packet);
		} finally {
			sending.delete(blob);
		}
	}

	/** Frees the memory of payloads, except those that are still in transit. */
	release(blobs: readonly Uint8Array[]): void {
		const sending = [...this.#sending.values()];
		for (const blob of blobs) if (!sending.some((toOne) => toOne.has(blob))) releaseMemory(blob);
	}

	start(): void {
		this.step((nowMs) => this.#machine.start(nowMs));
	}

	/**
	 * @returns false if the job's inbox is full
	 * @throws AlthingError if the message cannot be decoded
	 */
	receive(from: PeerId, packet: Packet): boolean {
		this.#meter.countReceived(packet);
		const { body, blob } = packet;
		const message = this.#decode(body);
		const sizeBytes = body.length + (blob?.length ?? 0);
		return this.#driver.deliver(sizeBytes, (nowMs) => this.#machine.receive(from, message, nowMs, blob));
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.step((nowMs) => this.#machine.connectivity(peer, connected, nowMs));
	}

	/** Steps the machine with any other input. */
	step(input: (nowMs: number) => Effects<Message, Task, Output, Step>): void {
		this.#driver.step(input);
	}

	/** See {@link RoundMeter.endRound}. */
	endRound(round: number): void {
		this.#meter.endRound(round);
	}

	/** Returns the usage of a round that has ended, or else that since the last call. */
	usage(round?: number): RoundUsage {
		return this.#meter.take(round);
	}

	/** Resolves when all write-ahead records are durable. */
	stop(): Promise<void> {
		this.#isStopped = true;
		return this.#driver.stop();
	}
}
