/** Refuses a training that the charter or this organization's policy forbids, before its file is read. */
import { AlthingError } from "#crypto/error.ts";
import { normalText } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { NO_RECIPIENT } from "#src/jobs/keys/recipientKey.ts";
import { checkValue } from "#src/yaml/issues.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import { CHANGE_WAIT_FOR } from "../../jobs/admission/waiting.ts";
import type { CommonOptions, TrainOptions } from "../options.ts";
import type { JointParts } from "../runs/parts.ts";
import { choicesSchema, type OwnProposal } from "../runs/runs.ts";
import { chooseWaitFor, type WaitFor } from "../runs/waitFor.ts";
import { buildOpenJob } from "../train/trainingJob.ts";
import { buildMeasuringJob } from "./agreedTraining.ts";

/** These refusals are ignored, because the trial job names a dataset that does not exist. */
const DATASET_REFUSALS = ["policy.no_data", "policy.data"];

/** Returns the terms that a proposal stores. @throws AlthingError `usage.invalid` for a value out of range */
export function buildChoices(options: CommonOptions): OwnProposal["choices"] {
	const { time, event, horizons, epsilon, delta, model, hidden, rounds, rowsPerPerson, sitesPerPerson } =
		options;
	const label = normalText(time ?? options.label!);
	const { format = "onnx" } = options;
	const given = {
		label,
		// The proposal's schema lists the event of a label as its second class.
		event: time && event,
		horizons,
		epsilon,
		delta,
		model,
		hidden,
		rounds,
		format,
		rowsPerPerson,
		sitesPerPerson,
		leaveSitesOut: options.leaveSitesOut || undefined,
	};
	return checkValue(JSON.parse(JSON.stringify(given)), choicesSchema, {
		code: "usage.invalid",
		root: "flags",
	});
}

/**
 * Checks the job that the training would propose first, on a made-up schema. Nothing is signed or stored.
 * @throws AlthingError with the code and the remedy of the rule that forbids it
 */
export async function requireAllowed(
	parts: JointParts,
	options: TrainOptions & { readonly waitFor?: WaitFor | undefined },
	context: CallContext,
): Promise<void> {
	const { federation, exact, time, person } = options;
	// The check before the first charge covers a private training at one organization.
	if (!federation && !exact) return;

	const schema = buildTrialSchema(person);
	const waitFor = federation ? chooseWaitFor(parts, options.waitFor) : undefined;
	const target = time === undefined ? { label: "y" } : { label: "x", event: "y" };
	let job: JsonObject;
	if (exact) {
		const open = buildOpenJob({ dataset: schema.name, schema, options, waitFor });
		job = { ...open, data: { set: schema.name, description: schema, label: "y" } };
	} else {
		const choices = { ...buildChoices(options), horizons: undefined, ...target };
		const leastSites = parts.rules()?.privacyFloor.minimumSitesPerPerson;
		job = { ...buildMeasuringJob(schema.name, schema, { choices }, leastSites), waitFor };
	}
	// This organization will have the real job's dataset, so it must count as a participant.
	const file = JSON.stringify({ ...job, recipient: NO_RECIPIENT });
	const { problems } = await parts.jobs.check({ file }, context);
	requireProposable(problems.filter(({ code }) => !DATASET_REFUSALS.includes(code)));
}

/** @throws AlthingError for the first problem */
export function requireProposable([problem]: JobCheck["problems"]): void {
	if (problem === undefined) return;
	const message = problem.message.replace(CHANGE_WAIT_FOR, "name the other members with --wait-for");
	throw new AlthingError(problem.code, `The training would be refused: ${message.replace(/\.$/, "")}.`);
}

function buildTrialSchema(person: string | undefined): DatasetSchema {
	const number = { kind: "number", missing: 0, unreadable: "missing" } as const;
	return {
		name: "trial-of-a-proposal",
		label: { kind: "none" },
		...(person !== undefined && { person: "person" }),
		features: {
			scale: "symmetric",
			columns: [
				{ name: "x", bounds: [0, 1], ...number },
				{ name: "y", kind: "category", values: ["0", "1"] },
			],
		},
	};
}
