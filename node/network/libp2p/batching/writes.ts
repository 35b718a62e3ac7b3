/**
 * One Noise message and one write to the socket for what a connection sends in a turn of the event loop.
 *
 * The libraries seal each Yamux frame by itself, write its length and its bytes apart, and answer each data frame with
 * a window update. For short messages that costs several times what their protocol does. The bytes stay Yamux
 * (hashicorp/yamux, spec.md), in the same order.
 */
import type { MessageStream, StreamMuxerFactory } from "@libp2p/interface";

type Outlet = Pick<MessageStream, "send" | "abort" | "writableNeedsDrain">;

/** Longer writes are not worth a copy. */
const JOINED_BYTES = 32 * 1024;
/** Credit that may wait for another frame to leave with: an eighth of the least window, so no sender runs out. */
const HELD_CREDIT_BYTES = 32 * 1024;
const WINDOW_UPDATE = 1;
const GO_AWAY = 3;

/** Yamux, with {@link batchFrames} on each of its connections. */
export function batching(yamux: StreamMuxerFactory): StreamMuxerFactory {
	const create = yamux.createStreamMuxer.bind(yamux);
	yamux.createStreamMuxer = (connection) => {
		batchFrames(connection);
		endReadsQuietly(connection);
		return create(connection);
	};
	return yamux;
}

/** @param connection encrypted; each `send` is one Yamux frame */
export function batchFrames(connection: Outlet): void {
	const send = connection.send.bind(connection);
	let frames: Uint8Array[] = [];
	let sizeBytes = 0;
	let creditBytes = 0;
	let turn: NodeJS.Immediate | undefined;

	function flush(): void {
		clearImmediate(turn);
		turn = undefined;
		if (frames.length === 0) return;
		const joined = Buffer.concat(frames);
		frames = [];
		sizeBytes = 0;
		creditBytes = 0;
		try {
			send(joined);
		} catch (error) {
			connection.abort(error as Error);
		}
	}

	function sendNow(frame: Parameters<Outlet["send"]>[0]): boolean {
		flush();
		return send(frame);
	}

	connection.send = (data) => {
		if (connection.writableNeedsDrain || sizeBytes + data.byteLength > JOINED_BYTES) return sendNow(data);
		// Copied: a payload's memory may be given back before the turn ends.
		const frame = Buffer.concat(data instanceof Uint8Array ? [data] : [...data]);
		// The socket closes right after this one.
		if (frame[1] === GO_AWAY) return sendNow(frame);
		frames.push(frame);
		sizeBytes += frame.length;
		const isCredit = frame[1] === WINDOW_UPDATE && frame.readUint16BE(2) === 0;
		if (isCredit) creditBytes += frame.readUint32BE(8);
		if (!isCredit || creditBytes > HELD_CREDIT_BYTES) turn ??= setImmediate(flush);
		return true;
	};
}

/**
 * @chainsafe/libp2p-noise 17 ends every read by throwing a RangeError at its empty buffer, and the stack trace takes
 * longer than the decryption. Told a length of 0, its decoder waits for the two bytes of the length just the same.
 */
function endReadsQuietly(connection: object): void {
	const { decoder } = connection as { decoder?: { lengthDecoder(bytes: { length: number }): number } };
	if (decoder === undefined) return;
	const { lengthDecoder } = decoder;
	decoder.lengthDecoder = (bytes) => (bytes.length < 2 ? 0 : lengthDecoder(bytes));
}

/** @param socket below the encryption, which hands it a length and a ciphertext at a time */
export function joinWrites(socket: Pick<Outlet, "send">): void {
	const send = socket.send.bind(socket);
	socket.send = (data) =>
		send(data instanceof Uint8Array || data.byteLength > JOINED_BYTES ? data : Buffer.concat([...data]));
}
