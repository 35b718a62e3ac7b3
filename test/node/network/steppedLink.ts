/** The real sending and serving ends of a link, joined by a wire that a test advances one delay at a time. */
import type { Connection, Stream } from "@libp2p/interface";
import { onTestFinished, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { Handlers } from "#node/network/channels.ts";
import type { Conduct } from "#node/network/libp2p/limits/conduct.ts";
import { Heartbeat } from "#node/network/libp2p/links/heartbeat.ts";
import { readRefusal } from "#node/network/libp2p/links/hello.ts";
import { Link } from "#node/network/libp2p/links/link.ts";
import { ControlServer } from "#node/network/libp2p/links/serve.ts";
import { DEFAULT_LIMITS, type NetworkLimits } from "#node/network/libp2p/options.ts";
import { AheadReceiver } from "#node/network/libp2p/payloads/aheadReceiver.ts";
import { MessageSender } from "#node/network/libp2p/payloads/messageSender.ts";
import { PayloadReceiver } from "#node/network/libp2p/payloads/payloadReceiver.ts";
import { PayloadSender } from "#node/network/libp2p/payloads/payloadSender.ts";
import { FRAME } from "#node/network/libp2p/wire/frames.ts";
import { PayloadLimits } from "#node/network/payloadLimits.ts";
import type { SendOptions } from "#node/network/port.ts";
import { bytes, silentLog as log, string } from "./fixtures.ts";

/** What 100 Mbit/s carry in a one-way delay of 40 ms. */
export const BYTES_PER_DELAY = 500_000;

/** Time stands still unless a test moves it. */
const nowMs = () => (vi.isFakeTimers() ? Date.now() : 0);

class End extends EventTarget {
	readonly #line: Line;
	other!: End;
	status = "open";

	constructor(line: Line) {
		super();
		this.#line = line;
	}

	send(data: Uint8Array): boolean {
		this.#line.push({ to: this.other, data: new Uint8Array(data) });
		return true;
	}

	abort(error: Error): void {
		for (const end of [this, this.other]) {
			if (end.status !== "open") continue;
			end.status = "aborted";
			end.dispatchEvent(Object.assign(new Event("close"), { error }));
		}
	}

	async close(): Promise<void> {}
}

/** The bytes under way in one direction. */
type Line = { readonly to: End; data: Uint8Array }[];

function takeDue(line: Line): Line {
	const due: Line = [];
	for (let room = BYTES_PER_DELAY; room > 0 && line[0] !== undefined;) {
		const { to, data } = line[0];
		due.push({ to, data: data.subarray(0, room) });
		if (data.length > room) line[0].data = data.subarray(room);
		else line.shift();
		room -= data.length;
	}
	return due;
}

async function settle(): Promise<void> {
	for (let turn = 0; turn < 8; turn++) await new Promise(setImmediate);
}

/** A node that receives. Its links have long found their windows. */
export class Receiving {
	readonly arrived: { readonly name: string; readonly blob: Uint8Array | undefined }[] = [];
	readonly faults: string[] = [];
	readonly limits: NetworkLimits;
	readonly sizes: PayloadLimits;
	readonly payloads: PayloadReceiver;
	readonly server: ControlServer;
	readonly hello;
	members = 5;
	/** Whether the handler refuses the messages that it sees. */
	isBusy = false;

	constructor(limits: Partial<NetworkLimits> = {}) {
		this.limits = { ...DEFAULT_LIMITS, firstWindowBytes: 16 * 2 ** 20, ...limits };
		this.sizes = new PayloadLimits(this.limits);
		const fault = (_: string, code: string) => this.faults.push(code);
		const conduct = { message: () => true, fault } as never as Conduct;
		const handlers = new Handlers();
		handlers.onMessage("", (_, __, { body, blob }) => {
			this.arrived.push({ name: string(body), blob });
			if (this.isBusy) throw new AlthingError("network.busy", "the inbox is full.");
		});
		const shared = { limits: this.limits, sizes: this.sizes, log, conduct, nowMs };
		this.payloads = new PayloadReceiver({ ...shared, members: () => this.members, accepts: () => true });
		const { messagesPerSecond, maxBlobBytes } = this.limits;
		this.hello = () => ({
			...{
				protocolVersion: 1,
				fastRounds: true,
				softwareVersion: "test",
				federation: "test",
				charterVersion: 1,
			},
			...{ messagesPerSecond, maxBlobBytes, aheadMemoryBytes: this.payloads.aheadMemoryBytes },
		});
		this.server = new ControlServer({
			...{ ...shared, handlers, hello: this.hello, onHello() {}, onMismatch() {} },
			payloads: new AheadReceiver({ payloads: this.payloads, conduct, members: () => this.members }),
			classify: () => "member",
			sendPayload: () => Promise.reject(new Error("no requests")),
		});
		onTestFinished(() => this.payloads.stop());
	}

	get names(): string[] {
		return this.arrived.map(({ name }) => name);
	}
}

/** A peer's link to that node. Opening a stream costs no delay here, although it costs two in libp2p. */
export class SteppedLink {
	link!: Link;
	carriedBytes = 0;
	readonly #node: Receiving;
	readonly #peer: string;
	readonly #out: Line = [];
	readonly #back: Line = [];
	readonly #ends: End[] = [];
	readonly #messages: MessageSender;
	#opening!: Promise<Link>;

	static async to(node: Receiving, peer = "a"): Promise<SteppedLink> {
		const stepped = new SteppedLink(node, peer);
		stepped.#open();
		await stepped.step(4);
		return stepped;
	}

	private constructor(node: Receiving, peer: string) {
		this.#node = node;
		this.#peer = peer;
		const { limits, sizes, members } = node;
		const connection = async () => (await this.#opening).connection;
		this.#messages = new MessageSender({
			limits,
			sizes,
			payloads: new PayloadSender({
				limits,
				log,
				protocol: "payload",
				connection,
				members: () => members,
				window: () => this.link.window,
			}),
			members: () => members,
			linked: () => (this.link.open ? this.link : undefined),
			reach: () => this.#opening,
		});
		onTestFinished(() => this.link.close(new Error("the test is over")));
	}

	/** Resolves with `acknowledged`, or with the code of the failure. */
	send(
		name: string,
		blob?: Uint8Array,
		{ channel = "job", ...how }: SendOptions & { channel?: string } = {},
	) {
		return this.#messages.send("node", channel, { body: bytes(name), blob }, how).then(
			({ type, body }) => (type === FRAME.acknowledge ? "acknowledged" : readRefusal(body).code),
			(error) => error.code as string,
		);
	}

	async step(delays = 1): Promise<void> {
		await settle();
		for (let delay = 0; delay < delays; delay++) {
			const [out, back] = [takeDue(this.#out), takeDue(this.#back)];
			for (const { data } of out) this.carriedBytes += data.length;
			for (const { to, data } of [...out, ...back])
				if (to.status === "open") to.dispatchEvent(Object.assign(new Event("message"), { data }));
			await settle();
		}
	}

	/** Returns the number of delays until the node has this many messages. */
	async delaysUntil(messages: number): Promise<number> {
		for (let delays = 0; delays < 200; delays++) {
			if (this.#node.arrived.length >= messages) return delays;
			await this.step();
		}
		throw new Error(`only ${this.#node.names} arrived`);
	}

	/** Loses all bytes under way, and links again. */
	breakAndRelink(): void {
		this.#out.length = 0;
		this.#back.length = 0;
		for (const end of this.#ends.splice(0)) end.abort(new Error("the link broke"));
		this.#open();
	}

	#open(): void {
		const newStream = async (protocol: string) => {
			const [near, far] = [new End(this.#out), new End(this.#back)];
			[near.other, far.other] = [far, near];
			this.#ends.push(near);
			const handler = protocol === "payload" ? this.#node.payloads : this.#node.server;
			handler.handle(far as never as Stream, { remotePeer: this.#peer } as never);
			return near;
		};
		this.#opening = Link.open({ remotePeer: "node", newStream } as never as Connection, {
			...{ limits: this.#node.limits, hello: this.#node.hello, protocol: "control", onClose() {} },
			heartbeat: new Heartbeat(3_600_000),
			members: () => this.#node.members,
			nowMs,
			lastSeenMs: () => 0,
		}).then((link) => Object.assign(this, { link }).link);
	}
}
