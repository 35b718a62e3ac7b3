/** The messages and stored stage results of an encrypted regression. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError } from "#crypto/error.ts";
import { float64FromBytes, float64ToBytes } from "#src/learning/littleEndian.ts";

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const eights = bytes.refine((value) => value.length % 8 === 0);
const reals = eights
	.transform((value) => float64FromBytes(value))
	.refine((values) => values.every(Number.isFinite));
const words = eights.transform((value): BigUint64Array => new BigUint64Array(value.slice().buffer));
const names = z.array(z.string()).max(256).readonly();
const some = (most: number) => z.array(bytes).max(most).readonly();
const amount = z.number().min(0);

/** The test metrics of a trained model. */
const evaluation = z.strictObject({
	heldOutRecords: amount,
	/** The accuracy, or for a linear regression the root mean squared error. */
	together: amount,
	/** The same metric for a baseline trained on the submitter's columns only. */
	alone: amount,
});

const SHAPES = {
	/** Sent at the start of a stage. */
	opening: z.strictObject({ digest: bytes, publicKey: bytes, columns: z.int().min(1).max(256) }),
	/** Encrypted under the sender's key. */
	vectors: z.strictObject({ vectors: some(3) }),
	/** Encrypted under the receiver's key. */
	products: z.strictObject({ replies: some(64) }),
	/** Decrypted, still masked. */
	masked: z.strictObject({ products: words }),
	/** The state that an organization stores after a stage. */
	part: z.strictObject({
		names,
		weights: reals,
		/**
		 * The weights of the baseline on the submitter's columns, until it is evaluated; empty at the other
		 * organization.
		 */
		alone: reals,
		/** The local time of the encrypted steps, and of the same steps in plaintext. */
		encryptedMs: amount,
		plainMs: amount,
		sentBytes: amount,
		evaluation: evaluation.optional(),
		/**
		 * The preconditioner and the running averages, present while a least-squares model trains
		 * (leastSquares.ts).
		 */
		inverse: reals.optional(),
		stepSize: amount.optional(),
		meanWeights: reals.optional(),
		meanGradient: reals.optional(),
		/**
		 * For least squares: whether a score was clipped in an averaged step and, after training, the norm of the
		 * mean gradient.
		 */
		wasClipped: z.boolean().optional(),
		decrement: amount.optional(),
		/**
		 * Present after training. An input is slope x value + offset, and a numeric label is slope x score +
		 * offset.
		 */
		trainedRecords: amount.optional(),
		slopes: reals.optional(),
		offsets: reals.optional(),
		labelScale: z.strictObject({ slope: z.number(), offset: z.number() }).optional(),
		/** The missing indicators of derived columns that are null in no training record. */
		unsetIndicators: names.optional(),
	}),
	/** The result for a recipient: both organizations' parts. */
	result: z.strictObject({ parts: some(2) }),
} as const;

export type MessageKind = keyof typeof SHAPES;
export type Message<Kind extends MessageKind> = z.output<(typeof SHAPES)[Kind]>;
export type Part = Message<"part">;

export function say<Kind extends MessageKind>(_kind: Kind, message: Message<Kind>): Uint8Array {
	const fields = Object.entries(
		message as Readonly<Record<string, Encodable | Float64Array | BigUint64Array>>,
	);
	return encodeCanonical(Object.fromEntries(fields.map(([name, value]) => [name, encodable(value)])));
}

function encodable(value: Encodable | Float64Array | BigUint64Array): Encodable {
	if (value instanceof Float64Array) return float64ToBytes(value);
	if (value instanceof BigUint64Array) return new Uint8Array(value.slice().buffer);
	return value as Encodable;
}

/** @throws AlthingError `encryption.malformed` */
export function read<Kind extends MessageKind>(kind: Kind, message: Uint8Array): Message<Kind> {
	try {
		return SHAPES[kind].parse(decodeCanonical(message)) as Message<Kind>;
	} catch (cause) {
		throw new AlthingError("encryption.malformed", `The "${kind}" message cannot be read.`, {}, { cause });
	}
}
