/** Takes the place of crypto/homomorphic/sharedKey.ts for sums, and reports what a recipient decrypts. */
import { openSum as decrypt } from "#crypto/homomorphic/sharedKey.ts";
import { observed } from "./taps.ts";

export * from "#crypto/homomorphic/sharedKey.ts";

export const openSum: typeof decrypt = async (...given) => {
	const plaintext = await decrypt(...given);
	observed.plaintext("homomorphic sum", plaintext);
	return plaintext;
};
