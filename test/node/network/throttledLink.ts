/** A proxy that puts all of one node's connections on one slow link. Like a relay, it buffers whatever it is given. */
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

const TICK_MS = 5;
const QUANTUM_BYTES = 1460;

/** One direction of the link, which its connections share evenly. */
class Direction {
	carriedBytes = 0;
	readonly queues = new Map<Socket, Buffer[]>();
	#creditBytes = 0;

	carry(sizeBytes: number, delayMs: number): void {
		this.#creditBytes += sizeBytes;
		const due = new Map<Socket, Buffer[]>();
		// A served connection goes to the end of the map, so the loop meets it again.
		for (const [to, queue] of this.queues) {
			if (this.#creditBytes <= 0) break;
			const piece = queue[0]!.subarray(0, Math.max(QUANTUM_BYTES, sizeBytes >> 4));
			if (piece.length < queue[0]!.length) queue[0] = queue[0]!.subarray(piece.length);
			else queue.shift();
			this.#creditBytes -= piece.length;
			this.carriedBytes += piece.length;
			due.set(to, [...(due.get(to) ?? []), piece]);
			this.queues.delete(to);
			if (queue.length > 0) this.queues.set(to, queue);
		}
		this.#creditBytes = Math.min(0, this.#creditBytes);
		for (const [to, pieces] of due)
			setTimeout(() => to.destroyed || to.write(Buffer.concat(pieces)), delayMs);
	}
}

export class ThrottledLink {
	/** Toward the node, and away from it. */
	readonly down = new Direction();
	readonly up = new Direction();
	bytesPerSecond = 1e9;
	readonly #sockets = new Set<Socket>();

	constructor(oneWayMs: number) {
		let beforeMs = performance.now();
		const timer = setInterval(() => {
			const nowMs = performance.now();
			for (const way of [this.up, this.down])
				way.carry((this.bytesPerSecond * (nowMs - beforeMs)) / 1000, oneWayMs);
			beforeMs = nowMs;
		}, TICK_MS);
		onTestFinished(() => {
			clearInterval(timer);
			this.break();
		});
	}

	/** Returns an address that leads through the link to a port on loopback. */
	async to(port: number): Promise<string> {
		const server = createServer((near) => {
			const far = connect(port, "127.0.0.1");
			this.#join(near, far, this.up);
			this.#join(far, near, this.down);
		});
		await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
		onTestFinished(() => void server.close());
		return `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`;
	}

	/** Resets every connection, and loses what is under way. */
	break(): void {
		for (const socket of this.#sockets) socket.destroy();
		this.#sockets.clear();
	}

	#join(from: Socket, to: Socket, { queues }: Direction): void {
		this.#sockets.add(from.setNoDelay());
		from.on("error", () => {});
		from.on("data", (bytes: Buffer) => queues.set(to, [...(queues.get(to) ?? []), bytes]));
		from.on("close", () => {
			to.destroy();
			queues.delete(to);
		});
	}
}
