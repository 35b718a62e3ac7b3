/**
 * Known-answer tests that a node runs on its own machine, whose OpenSSL and processor may differ from those
 * that the release was tested on.
 */

import { fromHex, toHex } from "./encoding/cbor.ts";
import { hasCode } from "./error.ts";
import { GATES_KERNEL } from "./kernels/gatesBytes.ts";
import { GF256_EVALUATION_KERNEL } from "./kernels/gf256EvaluationBytes.ts";
import { MASK_ADDITION_KERNEL } from "./kernels/maskAdditionBytes.ts";
import { P61_KERNEL } from "./kernels/p61Bytes.ts";
import { P127_KERNEL } from "./kernels/p127Bytes.ts";
import { RESIDUES_KERNEL } from "./kernels/residuesBytes.ts";
import { RING_PACKING_BITS_KERNEL } from "./kernels/ringPackingBitsBytes.ts";
import { RING_PROJECTION_SUMS_KERNEL } from "./kernels/ringProjectionSumsBytes.ts";
import { SUBSET_LOOKUP_KERNEL } from "./kernels/subsetLookupBytes.ts";
import { TRANSPOSITION_KERNEL } from "./kernels/transpositionBytes.ts";
import { passesSelfTest } from "./kernels/wasmModule.ts";
import { seal } from "./primitives/aead.ts";
import { curveBuilds, openCurve25519 } from "./primitives/curve/curve25519.ts";
import { sha256 } from "./primitives/hash.ts";
import { satisfiesSignatureRule, signingKeyFromSeed } from "./primitives/identity.ts";
import { agree, deriveKey } from "./primitives/keyAgreement.ts";

const zeros = (length: number) => new Uint8Array(length);

const KERNELS = [
	GATES_KERNEL,
	TRANSPOSITION_KERNEL,
	P61_KERNEL,
	P127_KERNEL,
	GF256_EVALUATION_KERNEL,
	MASK_ADDITION_KERNEL,
	RESIDUES_KERNEL,
	RING_PACKING_BITS_KERNEL,
	RING_PROJECTION_SUMS_KERNEL,
	SUBSET_LOOKUP_KERNEL,
];

/** Cases 6, 7 and 9 of ed25519-speccheck as key, message and signature: valid; valid only with the cofactor; S above l. */
const EDGE_SIGNATURES = [
	[
		"cdb267ce40c5cd45306fa5d2f29731459387dbf9eb933b7bd5aed9a765b88d4d",
		"9bd9f44f4dcc75bd531b56b2cd280b0bb38fc1cd6d1230e14861d861de092e79",
		"9046a64750444938de19f227bb80485e92b83fdb4b6506c160484c016cc1852f87909e14428a7a1d62e9f22f3d3ad7802db02eb2e688b6c52fcd6648a98bd009",
	],
	[
		"cdb267ce40c5cd45306fa5d2f29731459387dbf9eb933b7bd5aed9a765b88d4d",
		"e47d62c63f830dc7a6851a0b1f33ae4bb2f507fb6cffec4011eaccd55b53f56c",
		"160a1cb0dc9c0258cd0a7d23e94d8fa878bcb1925f2c64246b2dee1796bed5125ec6bc982a269b723e0668e540911a9a6a58921d6925e434ab10aa7940551a09",
	],
	[
		"442aad9f089ad9e14647b1ef9099a1ff4798d78589e66f28eca69c11f582a623",
		"85e241a07d148b41e47d62c63f830dc7a6851a0b1f33ae4bb2f507fb6cffec40",
		"e96f66be976d82e60150baecff9906684aebb1ef181f67a7189ac78ea23b6c0e547f7690a0e2ddcd04d87dbc3490dc19b3b3052f7ff0538cb68afb369ba3a514",
	],
] as const;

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
	{
		primitive: "Ed25519 verification",
		compute: () =>
			Uint8Array.from(EDGE_SIGNATURES, ([key, message, signature]) =>
				Number(satisfiesSignatureRule(fromHex(key), fromHex(message), fromHex(signature))),
			),
		answer: "010000",
	},
	{
		// RFC 9496, A.1: six times the generator, from twice the third multiple.
		primitive: "ristretto255",
		compute: () =>
			openCurve25519().multiplyElements(
				zeros(32).fill(2, 0, 1),
				fromHex("94741f5d5d52755ece4f23f044ee27d5d1ea1e2bd196b462166b16152a9d0259"),
			) ?? zeros(0),
		answer: "f64746d3c92b13050ed8d80236a7f0007c3b3f962f5ba793d19a601ebb1df403",
	},
];

/**
 * Runs all self-tests of crypto/ in this thread.
 * @returns the primitives and kernels that give a wrong answer
 */
export function failingPrimitives(): string[] {
	const kernels = [...curveBuilds(), ...KERNELS].filter((kernel) => !passesSelfTest(kernel));
	return [
		...KNOWN_ANSWERS.filter(({ compute, answer }) => !gives(compute, answer)).map(
			({ primitive }) => primitive,
		),
		...kernels.map(({ name }) => name),
	];
}

function gives(compute: () => Uint8Array, answer: string): boolean {
	try {
		return toHex(compute()) === answer;
	} catch (error) {
		if (hasCode(error, "crypto.self_test_failed")) return false;
		throw error;
	}
}
