/**
 * Connects a protocol's state machine to the job's network channel and the journal. Write-ahead records are
 * durable before the messages that depend on them. Also measures each round's traffic and time.
 */
import { type ByteParts, partsOf } from "../../../crypto/encoding/byteParts.ts";
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { releaseMemory } from "../../../crypto/encoding/releaseMemory.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Effects, Machine, PersistedStep } from "../../../protocols/contract.ts";
import { type DriverOptions, MachineDriver } from "../../machineDriver.ts";
import type { Packet } from "../../network/port.ts";
import { RoundMeter, type RoundUsage } from "./roundMeter.ts";
import type { RunSurroundings } from "./run.ts";

/** A machine that is told who is connected. Its promises are journal records, some with the bytes that they name. */
interface JobMachine<Message, Task, Result, Output, Step extends Uint8Array | PersistedStep<ByteParts>>
	extends Machine<Message, Task, Result, Output, Step> {
	connectivity(peer: PeerId, connected: boolean, nowMs: number): Effects<Message, Task, Output, Step>;
}

interface JobChannelOptions<Message, Task, Result, Output>
	extends Pick<DriverOptions<Message, Task, Result, Output, never>, "execute" | "onOutput"> {
	/** Of the network, and kind of the journal's records: see `channelOf`. */
	readonly name: string;
	readonly encode: (message: Message) => Uint8Array;
	/** @throws AlthingError for bytes that are no message of the protocol */
	readonly decode: (body: Uint8Array) => Message;
	/** In place of the node's own. */
	readonly onFault?: RunSurroundings["onFault"];
	readonly onFatal?: RunSurroundings["onFatal"];
	/** Messages need not wait for payloads that were sent before them: the protocol takes them in any order. */
	readonly anyOrder?: boolean;
}

export class JobChannel<Message, Task, Result, Output, Step extends Uint8Array | PersistedStep<ByteParts>> {
	readonly #machine: JobMachine<Message, Task, Result, Output, Step>;
	readonly #decode: (body: Uint8Array) => Message;
	readonly #driver: MachineDriver<Message, Task, Result, Output, Step>;
	readonly #meter: RoundMeter;
	/** Payloads that are on their way, by whom they are for, with the messages that bring them. */
	readonly #sending = new Map<PeerId, Map<Uint8Array, Uint8Array>>();
	/** Says something that is no effect of a step. */
	readonly send: (to: PeerId, message: Message, blob?: Uint8Array) => Promise<void>;

	constructor(
		machine: JobMachine<Message, Task, Result, Output, Step>,
		{ network, journal, blobs, log, nowMs, attendedMs, onFault, onFatal }: RunSurroundings,
		{
			name,
			encode,
			decode,
			anyOrder: overtakes,
			...options
		}: JobChannelOptions<Message, Task, Result, Output>,
	) {
		this.#machine = machine;
		this.#decode = decode;
		this.#meter = new RoundMeter(nowMs);
		this.send = (to, message, blob) => {
			const body = encode(message);
			if (blob === undefined) {
				this.#meter.sent({ body });
				return network.send(to, name, { body }, { overtakes, unhurried: true });
			}
			return this.#sendOnce(to, { body, blob }, (packet) => {
				this.#meter.sent(packet);
				return network.send(to, name, packet);
			});
		};
		let blobsWritten = Promise.resolve();
		this.#driver = new MachineDriver(machine, {
			persist: async (step) => {
				const { record, blob, isBlobSpent }: PersistedStep<ByteParts> =
					step instanceof Uint8Array ? { record: step } : step;
				// A step's records are written at once. One without bytes must not overtake one that waits for its own.
				blobsWritten = Promise.all([blobsWritten, blob && blobs.put(blob)]).then(() => {});
				await blobsWritten;
				if (blob !== undefined && isBlobSpent === true) partsOf(blob).forEach(releaseMemory);
				await journal.append(name, record);
			},
			send: this.send,
			onFault,
			onFatal,
			onUndelivered: (to, error) =>
				log.debug({ peer: to, err: error, channel: name }, "message not delivered"),
			nowMs: attendedMs,
			...options,
		});
	}

	/** Whoever asks again for what takes long to come would otherwise get it several times, and each later. */
	async #sendOnce(
		to: PeerId,
		packet: Packet & { readonly blob: Uint8Array },
		send: (packet: Packet) => Promise<void>,
	): Promise<void> {
		const { body, blob } = packet;
		const sending = this.#sending.get(to) ?? new Map<Uint8Array, Uint8Array>();
		this.#sending.set(to, sending);
		const underWay = sending.get(blob);
		if (underWay !== undefined && equalBytes(underWay, body)) return;
		sending.set(blob, body);
		try {
			await send(packet);
		} finally {
			sending.delete(blob);
		}
	}

	start(): void {
		this.step((nowMs) => this.#machine.start(nowMs));
	}

	/**
	 * @returns false when the job has no room for it now
	 * @throws AlthingError when it cannot be read
	 */
	receive(from: PeerId, packet: Packet): boolean {
		this.#meter.received(packet);
		const { body, blob } = packet;
		const message = this.#decode(body);
		const sizeBytes = body.length + (blob?.length ?? 0);
		return this.#driver.deliver(sizeBytes, (nowMs) => this.#machine.receive(from, message, nowMs, blob));
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.step((nowMs) => this.#machine.connectivity(peer, connected, nowMs));
	}

	/** Steps the machine by something else. */
	step(input: (nowMs: number) => Effects<Message, Task, Output, Step>): void {
		this.#driver.step(input);
	}

	/** Since it was last asked for. */
	usage(): RoundUsage {
		return this.#meter.take();
	}

	/** Resolves when all that the machine promised is written. */
	stop(): Promise<void> {
		return this.#driver.stop();
	}
}
