/**
 * Limits what the multiplexer may queue for a peer that does not read. Streams pause when their connection is full, but
 * Yamux answers every ping and every refused stream regardless.
 */
import { type MessageStream, type StreamMuxerFactory, serviceCapabilities } from "@libp2p/interface";
import { AlthingError } from "#crypto/error.ts";

/** A limit in bytes would not do: a frame of 12 bytes takes many times that in memory. */
export const MAX_BACKLOG_FRAMES = 8192;
/** Two full frames for each of the 1,000 streams that Yamux accepts. */
const MAX_BACKLOG_BYTES = 128 * 2 ** 20;

/** Returns a multiplexer that aborts a connection whose backlog passes either limit. */
export function withBoundedBacklog(factory: StreamMuxerFactory): StreamMuxerFactory {
	const limited = {
		protocol: factory.protocol,
		[serviceCapabilities]: ["@libp2p/stream-multiplexing"],
		createStreamMuxer: (connection: MessageStream) => factory.createStreamMuxer(bounded(connection)),
	};
	return limited;
}

function bounded(connection: MessageStream): MessageStream {
	connection.maxWriteBufferLength = MAX_BACKLOG_BYTES;
	let queuedFrames = 0;
	const send: MessageStream["send"] = (frame) => {
		if (connection.writeBufferLength === 0) queuedFrames = 0;
		if (++queuedFrames <= MAX_BACKLOG_FRAMES) return connection.send(frame);
		connection.abort(
			new AlthingError("network.unreachable", "The peer sends requests but reads no answers."),
		);
		return false;
	};
	return new Proxy(connection, {
		get(target, key) {
			if (key === "send") return send;
			const value: unknown = Reflect.get(target, key);
			// Methods use private fields. The logger is a function too, but has properties of its own.
			return typeof value === "function" && key !== "log" ? value.bind(target) : value;
		},
	});
}
