/** The disclosure statement of an encrypted regression. */
import { ASSUMPTIONS, type Audience, type DisclosedItem, type Disclosure } from "#src/jobs/disclosure.ts";
import { statusOf } from "#src/jobs/featureStatus.ts";
import { audienceOf, joinItems } from "../../mpc/disclosure.ts";
import { type EncryptedJob, heldOutRecords, isLeastSquares, MINIMUM_HELD_OUT } from "./specification.ts";

const CONVERGENCE =
	"for the convergence check, of each organization: the norm of its mean gradient, whether a record's score was clipped, which of its columns are constant or follow from its others (such as a category that no record has), and its share of the constant, which depends on its column means";

export function regressionDisclosure(spec: EncryptedJob): Disclosure {
	const { data, model, training } = spec;
	const both = audienceOf(data.from);
	const exact = (id: string, to: Audience, what: string, minimumRecords?: number): DisclosedItem => ({
		id,
		what,
		to,
		protection: { kind: "exact", ...(minimumRecords === undefined ? {} : { minimumRecords }) },
		assumes: [ASSUMPTIONS.semiHonest],
	});
	const gradients = `the gradient of its own columns${isLeastSquares(spec) ? " and of the constant" : ""} in each of ${training.steps} steps, over batches of ${training.batch} records`;
	const solvable = "small batches, many steps on few records, or a column that marks few records";
	const measure = model.kind === "logistic_regression" ? "accuracy" : "root mean squared error";
	return {
		...statusOf(["homomorphicRegression"]),
		items: [
			exact(
				"submitter_gradients",
				{ kind: "submitter" },
				`${gradients}; with ${solvable}, these reveal the other organization's scores and column values of individual records`,
			),
			exact(
				"other_gradients",
				{ kind: "role", role: "the organization without labels" },
				`${gradients}; with ${solvable}, these reveal the submitter's labels and scores of individual records`,
			),
			exact("model", both, "the names, bounds and trained weights of both organizations' columns"),
			...(isLeastSquares(spec) ? [exact("convergence", both, CONVERGENCE)] : []),
			...(heldOutRecords(spec) < MINIMUM_HELD_OUT
				? []
				: [
						exact(
							"held_out_quality",
							both,
							`the ${measure} on ${heldOutRecords(spec)} held-out records, of the model and of a model on the submitter's columns alone; over few records, the submitter can solve it for their values`,
							MINIMUM_HELD_OUT,
						),
					]),
			exact(
				"unusable_column",
				{ kind: "members" },
				"the name of a column in which a record of the intersection has no usable value, which ends the job",
			),
			...joinItems(data),
		],
	};
}
