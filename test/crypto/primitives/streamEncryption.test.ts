import { describe, expect, it } from "vitest";
import { hasCode } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { openStream, sealStream } from "#crypto/primitives/streamEncryption.ts";

const KEY = randomBytes(32);
const MiB = 2 ** 20;

async function* inPieces(data: Uint8Array, size: number): AsyncGenerator<Uint8Array, void, void> {
	for (let at = 0; at < data.length; at += size) yield data.subarray(at, at + size);
}

async function collected(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
	const pieces: Uint8Array[] = [];
	for await (const piece of stream) pieces.push(piece);
	return Buffer.concat(pieces);
}

describe("sealed streams", () => {
	it.each([0, 1, MiB - 1, MiB, MiB + 1, 3 * MiB])("come back whole: %i bytes", async (length) => {
		const data = randomBytes(length);
		const sealed = await collected(sealStream(KEY, inPieces(data, 70_001)));
		expect(sealed.length).toBe(length + 16 * Math.max(1, Math.ceil(length / MiB)));
		expect((await collected(openStream(KEY, inPieces(sealed, 65_536)))).equals(data)).toBe(true);
	});

	it("are refused when something is changed, exchanged, repeated or cut off", async () => {
		const piece = MiB + 16;
		const sealed = await collected(sealStream(KEY, inPieces(randomBytes(2 * MiB + 5), MiB)));
		const [first, second, last] = [
			sealed.subarray(0, piece),
			sealed.subarray(piece, 2 * piece),
			sealed.subarray(2 * piece),
		];
		const changed = Buffer.from(sealed);
		changed[piece + 9]! ^= 1;
		const attempts = [
			changed,
			Buffer.concat([second, first, last]),
			Buffer.concat([first, first, second, last]),
			Buffer.concat([first, second]),
			Buffer.concat([first, last]),
			first,
			sealed.subarray(0, -1),
			Buffer.alloc(0),
		];
		for (const attempt of attempts)
			await expect(collected(openStream(KEY, inPieces(attempt, MiB)))).rejects.toSatisfy((error) =>
				hasCode(error, "crypto.not_authentic"),
			);
		await expect(collected(openStream(randomBytes(32), inPieces(sealed, MiB)))).rejects.toThrow();
	});
});
