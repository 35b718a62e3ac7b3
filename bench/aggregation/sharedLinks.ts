/**
 * Gives each simulated member one uplink and one downlink, which all its connections share.
 *
 * A connection sends its messages in order, at the smaller of its equal shares of the two links. A share that it cannot use
 * is wasted. The simulation adds its latency after a message's last byte.
 */
import type { PeerId } from "../../protocols/contract.ts";
import type { Envelope, MachineSimulation } from "../../testnet/simulate/machines.ts";

type Network<Message> = Pick<MachineSimulation<Message, never, never, never>, "nowMs" | "at" | "inject">;

interface Connection<Message> {
	readonly from: PeerId;
	readonly to: PeerId;
	readonly queue: { readonly envelope: Envelope<Message>; leftBytes: number }[];
	bytesPerMs: number;
}

/** Less than this is a rounding error. */
const LEAST_BYTES = 1e-3;

export class SharedLinks<Message> {
	readonly sentBytes = new Map<PeerId, number>();
	readonly receivedBytes = new Map<PeerId, number>();
	readonly #network: Network<Message>;
	readonly #bytesPerMs: number;
	readonly #busy = new Map<string, Connection<Message>>();
	#advancedMs = 0;
	/** Counts the changes of rates, each of which outdates the wake-up before it. */
	#changes = 0;

	constructor(network: Network<Message>, bytesPerMs: number) {
		this.#network = network;
		this.#bytesPerMs = bytesPerMs;
	}

	send(envelope: Envelope<Message>, sizeBytes: number): void {
		const { from, to } = envelope;
		this.sentBytes.set(from, (this.sentBytes.get(from) ?? 0) + sizeBytes);
		this.receivedBytes.set(to, (this.receivedBytes.get(to) ?? 0) + sizeBytes);
		this.#advance();
		const connection = this.#busy.get(`${from} ${to}`) ?? { from, to, queue: [], bytesPerMs: 0 };
		connection.queue.push({ envelope, leftBytes: sizeBytes });
		this.#busy.set(`${from} ${to}`, connection);
		this.#share();
	}

	#advance(): void {
		const { nowMs } = this.#network;
		for (const [name, { queue, bytesPerMs }] of this.#busy) {
			const first = queue[0]!;
			first.leftBytes -= bytesPerMs * (nowMs - this.#advancedMs);
			if (first.leftBytes >= LEAST_BYTES) continue;
			this.#network.inject(first.envelope);
			queue.shift();
			if (queue.length === 0) this.#busy.delete(name);
		}
		this.#advancedMs = nowMs;
	}

	#share(): void {
		const change = ++this.#changes;
		const busy = [...this.#busy.values()];
		if (busy.length === 0) return;
		const uplinks = Map.groupBy(busy, ({ from }) => from);
		const downlinks = Map.groupBy(busy, ({ to }) => to);
		for (const one of busy)
			one.bytesPerMs =
				this.#bytesPerMs / Math.max(uplinks.get(one.from)!.length, downlinks.get(one.to)!.length);
		const nextMs = Math.min(...busy.map(({ queue, bytesPerMs }) => queue[0]!.leftBytes / bytesPerMs));
		this.#network.at(this.#network.nowMs + nextMs, () => {
			if (change !== this.#changes) return;
			this.#advance();
			this.#share();
		});
	}
}
