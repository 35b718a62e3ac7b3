/** Known-answer tests for a running node: its OpenSSL and its processor are not those that the release was tested on. */
import { seal } from "./aead.ts";
import { agree, deriveKey } from "./agreement.ts";
import { fromHex, toHex } from "./encoding.ts";
import { sha256 } from "./hash.ts";
import { signingKeyFromSeed } from "./identity.ts";

const zeros = (length: number) => new Uint8Array(length);

const KNOWN_ANSWERS = [
	{
		// FIPS 180-2, B.1.
		primitive: "SHA-256",
		compute: () => sha256(fromHex("616263")),
		answer: "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
	},
	{
		// RFC 5869, A.3.
		primitive: "HKDF",
		compute: () => deriveKey(zeros(22).fill(0x0b), zeros(0), zeros(0), 42),
		answer: "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8",
	},
	{
		// McGrew and Viega, "The Galois/Counter Mode of Operation", test case 14.
		primitive: "AES-256-GCM",
		compute: () => seal(zeros(32), zeros(12), zeros(16), zeros(0)),
		answer: "cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919",
	},
	{
		// RFC 7748, 6.1.
		primitive: "X25519",
		compute: () =>
			agree(
				fromHex("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"),
				fromHex("de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f"),
			),
		answer: "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742",
	},
	{
		// RFC 8032, 7.1, test 1.
		primitive: "Ed25519",
		compute: () =>
			signingKeyFromSeed(fromHex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")).sign(
				zeros(0),
			),
		answer:
			"e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b",
	},
];

/** @returns the primitives that give a wrong answer */
export function failingPrimitives(): string[] {
	return KNOWN_ANSWERS.filter(({ compute, answer }) => toHex(compute()) !== answer).map(
		({ primitive }) => primitive,
	);
}
