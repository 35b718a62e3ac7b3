/** Noise, without one of the copies that it leaves to the garbage collector. */
import { noise } from "@chainsafe/libp2p-noise";
import { releaseSpent } from "./wire/spent.ts";

type Decrypt = (
	text: unknown,
	nonce: Uint8Array,
	data: Uint8Array,
	key: Uint8Array,
	room?: Uint8Array,
) => unknown;

/**
 * Noise joins the pieces of each message as room for its plaintext, which only its cipher for messages under 1,200 bytes
 * uses.
 */
export function cipher(prologueBytes: Uint8Array): ReturnType<typeof noise> {
	return (components) => {
		const encrypter = noise({ prologueBytes })(components);
		const { crypto } = encrypter as unknown as { crypto: { decrypt: Decrypt } };
		const { decrypt } = crypto;
		crypto.decrypt = (text, nonce, data, key, room) => {
			const plaintext = decrypt(text, nonce, data, key, room);
			if (room !== undefined) releaseSpent(room);
			return plaintext;
		};
		return encrypter;
	};
}
