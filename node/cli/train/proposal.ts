/** Follows a proposal of `althing train FILE --federation` until the node has submitted its training. */

import { setTimeout } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JointProgress, Proposed } from "../../api/jobs/jointTraining.ts";
import type { StartedTraining } from "../../api/jobs/trainings.ts";
import { balanceOf } from "../../training/balance.ts";
import { formatCommand } from "../common/commandLine.ts";
import { printable, shortId } from "../common/text.ts";
import { isPassing } from "../jobs/watch.ts";
import { type Follower, refusalsIn } from "./result/following.ts";

const POLL_MS = 250;

/** @throws AlthingError `train.rejected`, `train.failed`; an `AbortError` once `signal` aborts */
export async function followProposal(
	follower: Follower,
	proposed: Proposed,
	signal: AbortSignal,
): Promise<StartedTraining> {
	const { client, out, spent } = follower;
	for (const notice of proposed.notices) out.note(`warning: ${printable(notice)}`);
	out.note(describeProposal(proposed));

	// Without noise, the members approve the training itself.
	const isTraining = proposed.training === proposed.measurement;
	const {
		dataset,
		training: job = "",
		plan,
		warnings,
	} = isTraining ? proposed : await followMeasurement(follower, proposed, signal);
	spent.training = plan!.cost.jobEpsilon;

	const { spec } = await client.call("job.show", { job });
	const schema = (spec.data as JsonObject).description as JsonObject;
	const { epsilon: epsilonBefore } = await balanceOf(client, dataset);
	return { job, dataset, plan: { ...plan!, schema, warnings }, epsilonBefore };
}

function describeProposal({ earlier, name, dataset, measurement, isMeasured, training }: Proposed): string {
	const id = shortId(measurement!);
	const lines = [
		earlier === undefined
			? `Proposed as job ${name} (${id}).`
			: `This training was already proposed as job ${name} (${id}), so the privacy budget is not charged a second time. To train again, use --data ${dataset}.`,
		...(isMeasured && training !== measurement
			? []
			: [`Each other member approves it once: althing job approve ${name} --file FILE`]),
	];
	return lines.join("\n");
}

async function followMeasurement(
	follower: Follower,
	proposed: Proposed,
	signal: AbortSignal,
): Promise<JointProgress> {
	const { client, out, spent } = follower;
	const { measurement: job = "", measurementEpsilon, dataset } = proposed;
	let said: string | undefined;
	const say = (text = said) => {
		if (text !== said) out.note(printable(text!));
		said = text;
	};
	for (; ; await setTimeout(POLL_MS, undefined, { signal })) {
		try {
			const { state, now } = await client.call("job.status", { job });
			if (state !== "completed" && isEnd(state)) throw await buildFailure(follower, proposed);
			if (state !== "completed") {
				if (now?.step === "approval" || state === "waiting") say(now?.message);
				continue;
			}

			const progress = await client.call("train.progress", { job });
			if ((progress.problem ?? progress.training) === undefined) continue;
			spent.description = Number((spent.description + measurementEpsilon).toPrecision(12));
			if (progress.problem !== undefined) throw new AlthingError("train.failed", progress.problem, { job });

			out.note(
				`The members have measured the columns jointly. \`${formatCommand(["data", "show", dataset])}\` shows the schema.`,
			);
			for (const warning of progress.warnings) out.note(`warning: ${printable(warning)}`);
			return progress;
		} catch (error) {
			if (!isPassing(error)) throw error;
			say("Lost the connection to the node; trying again ...");
		}
	}
}

async function buildFailure(
	{ client, spent }: Follower,
	{ measurement: job = "", measurementEpsilon }: Proposed,
): Promise<AlthingError> {
	const detail = await client.call("job.show", { job });
	const { rows } = await client.call("budget.report", { job });
	if (rows.length > 0) spent.description += measurementEpsilon;
	const summary = `The proposal ended as ${detail.state}${detail.reason ? `: ${detail.reason.replace(/\.$/, "")}` : ""}.`;
	const code = detail.state === "rejected" ? "train.rejected" : "train.failed";
	return new AlthingError(code, [summary, ...refusalsIn(detail)].join("\n"), { job });
}
