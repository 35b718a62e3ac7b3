/**
 * The framing on the pipes from the node to its Ray driver, and from a Ray worker to its map process: two big-endian
 * 32-bit lengths, a JSON header, and a sealed body. rayDriver.py has the other half.
 */

import type { Writable } from "node:stream";
import { AlthingError } from "#crypto/error.ts";
import { parseJson } from "#src/json.ts";

export const MAX_BODY_BYTES = 2 ** 30;
const MAX_HEADER_BYTES = 2 ** 22;
const PREFIX_BYTES = 8;

export interface Frame {
	readonly header: unknown;
	readonly body: Uint8Array;
}

export function writeFrame(pipe: Writable, header: object, body: Uint8Array = new Uint8Array()): void {
	const text = Buffer.from(JSON.stringify(header));
	const prefix = Buffer.alloc(PREFIX_BYTES);
	prefix.writeUInt32BE(text.length, 0);
	prefix.writeUInt32BE(body.length, 4);
	pipe.write(Buffer.concat([prefix, text]));
	pipe.write(body);
}

/** @throws AlthingError `cluster.protocol` for a frame that is malformed, too long or cut short */
export async function* framesOf(pipe: AsyncIterable<Uint8Array>): AsyncIterable<Frame> {
	let chunks: Uint8Array[] = [];
	let [heldBytes, neededBytes] = [0, PREFIX_BYTES];
	for await (const chunk of pipe) {
		chunks.push(chunk);
		heldBytes += chunk.length;
		while (heldBytes >= neededBytes) {
			const held = Buffer.concat(chunks);
			const [headerBytes, bodyBytes] = [held.readUInt32BE(0), held.readUInt32BE(4)];
			if (headerBytes > MAX_HEADER_BYTES || bodyBytes > MAX_BODY_BYTES) throw malformed();
			const bodyStart = PREFIX_BYTES + headerBytes;
			neededBytes = bodyStart + bodyBytes;
			if (heldBytes < neededBytes) break;
			const header = parseJson(held.toString("utf8", PREFIX_BYTES, bodyStart), malformed);
			yield { header, body: held.subarray(bodyStart, neededBytes) };
			chunks = [Buffer.from(held.subarray(neededBytes))];
			[heldBytes, neededBytes] = [heldBytes - neededBytes, PREFIX_BYTES];
		}
	}
	if (heldBytes > 0) throw malformed();
}

export function malformed(): AlthingError {
	return new AlthingError(
		"cluster.protocol",
		"A message from Ray is malformed. Check that `data.ray.python` prints nothing when it starts.",
	);
}
