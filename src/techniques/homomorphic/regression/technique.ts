/**
 * Vertical regression between two organizations under homomorphic encryption. Per-record errors are sent
 * encrypted, and each organization learns its exact gradients.
 */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { ciphertextBytes } from "#crypto/homomorphic/coefficientRing.ts";
import { productLayout } from "#crypto/homomorphic/maskedProducts.ts";
import { LIBRARY_BYTES } from "#crypto/homomorphic/seal.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import { choicesIn } from "#src/jobs/keys/columnChoices.ts";
import type { OwnRecords, Unfit } from "#src/jobs/ownRecords.ts";
import { hashedParticipation } from "#src/jobs/participation.ts";
import { listedAnswer } from "#src/jobs/results/listing.ts";
import { inWords, modelSetting } from "#src/jobs/results/presentation.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { PLAIN_ROUNDS } from "#src/jobs/traits.ts";
import { alignmentOf, otherCount } from "../../psi/alignment.ts";
import { comparisonBytes } from "../../psi/keyRecords.ts";
import { regressionDisclosure } from "./disclosure.ts";
import { accuracyMessageBytes } from "./heldOutAccuracy.ts";
import { type EncryptedPlan, MAX_COLUMNS, planEncrypted } from "./plan.ts";
import {
	type EncryptedJob,
	encryptedJobHash,
	encryptedJobSchema,
	heldOutRecords,
	isLeastSquares,
	requireConsistent,
} from "./specification.ts";

export const encryptedRegressions: Technique<EncryptedJob, EncryptedJob, EncryptedPlan> = {
	name: "homomorphic_encryption",
	schema: encryptedJobSchema,
	validated: requireConsistent,
	resolved: (spec) => spec,
	hash: encryptedJobHash,
	traits: (spec) => {
		const { privacy, model, data, training } = spec;
		return {
			...PLAIN_ROUNDS,
			rounds: planEncrypted(spec, 2).stages,
			run: "encryption",
			sums: "none",
			hidesInputs: true,
			safeguards: ["homomorphic_encryption"],
			bringsRecords: (peer) => data.from?.includes(peer) ?? true,
			promise: undefined,
			choices: choicesIn(data, "model"),
			alignment: alignmentOf(spec),
			needsSubmitter: true,
			comparesKeys: true,
			recorded: { privacy, mechanism: privacy.mechanism, model: { ...model, ...training } },
		};
	},
	disclosure: regressionDisclosure,
	present: ({ model }, { answer }) => ({
		subject: inWords(model.kind),
		settings: [modelSetting(model.kind)],
		result: answer && listedAnswer(answer),
	}),
	plan: (spec, { participants, corruption }) => {
		requireNoneCorrupt(corruption);
		return planEncrypted(spec, participants);
	},
	jobPlan: (spec, who, plan) => {
		const { securityBits } = spec.encryption;
		const { replies } = productLayout(securityBits, MAX_COLUMNS, spec.training.batch);
		const messageBytes = Math.max(
			ciphertextBytes(securityBits) * (1 + replies),
			spec.model.kind === "logistic_regression" ? accuracyMessageBytes(heldOutRecords(spec)) : 0,
		);
		return {
			...PLAIN_ROUNDS,
			rounds: plan.stages,
			hash: hashFields(
				"althing/encrypted-plan/2",
				encryptedJobHash(spec),
				encodeCanonical({ ...hashedParticipation(who) }),
			),
			planned: plan,
			charges: () => [],
			total: [],
			footprintBytes: ({ rows, columns }) =>
				// Least squares holds a second copy for its preconditioner.
				(isLeastSquares(spec) ? 2 : 1) * Float64Array.BYTES_PER_ELEMENT * rows * columns +
				LIBRARY_BYTES +
				4 * messageBytes +
				comparisonBytes(rows, alignmentOf(spec).maximumRecords),
			messageBytes,
			passes: {
				kind: "none",
				because: "an encrypted regression needs its records aligned with the other organization's",
			},
			mechanism: () => ({}),
		};
	},
	unfit,
	workerTasks: async () => (await import("./workerTasks.ts")).encryptedWorkerTasks,
};

/** @throws AlthingError `job.too_many_corrupt` */
function requireNoneCorrupt(corruption: number): void {
	if (corruption === 0) return;
	throw new AlthingError(
		"job.too_many_corrupt",
		`The charter assumes up to ${corruption} corrupt members, but encrypted regression is secure against semi-honest parties only. Use technique vertical_learning, or create a federation of only these two organizations. ${howToAmend("assumedCorruptFraction")}`,
		{ corruption, threshold: 0 },
	);
}

function unfit({ data, model }: EncryptedJob, own: OwnRecords): Unfit | undefined {
	const { description, trainingRows, heldOutRows, submitted: holdsLabels } = own;
	const { key, label, features } = description;
	const set = `dataset ${data.set}`;
	if (key === undefined)
		return { code: "encryption.no_key", reason: `${set} is registered here without a key column` };
	if (features.scale === "none")
		return {
			code: "encryption.not_scaled",
			reason: `${set} is registered here with scale: none; use scale: symmetric`,
		};
	const reason = otherCount(data.set, trainingRows + heldOutRows, alignmentOf({ data }));
	if (reason !== undefined) return { code: "encryption.record_count", reason };
	const fits =
		model.kind === "linear_regression"
			? label.kind === "number"
			: label.kind === "class" && label.classes.length === 2;
	if (holdsLabels && !fits)
		return {
			code: "encryption.other_label",
			reason: `${set} has no label here that suits a ${model.kind.replace("_", " ")}; the submitter must hold the labels`,
		};
	return undefined;
}
