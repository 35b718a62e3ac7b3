/**
 * Renders `althing job plan` for a terminal: the estimated cost of each protocol, and the one that the job
 * uses.
 */

import type { JobPlan } from "../../api/jobs/jobs.ts";
import type { Output } from "../common/output.ts";
import { bytesText, fields, figure, table } from "../common/text.ts";
import { forecastText } from "./forecastText.ts";

type Estimate = Extract<JobPlan["protocols"][number], { seconds: number }>;

export function jobPlanText(plan: JobPlan, out: Output): string {
	if (plan.forecast !== undefined) return forecastText(plan.forecast);
	if (plan.noForecast !== undefined) return fields([["no forecast", plan.noForecast]]);
	const estimates = plan.protocols.filter((one): one is Estimate => "seconds" in one);
	const refused = plan.protocols.flatMap((one) =>
		"refused" in one ? [[one.protocol, one.refused] as const] : [],
	);
	const rows = estimates.map(({ protocol, seconds, cpuSeconds, bytes, rounds }) => [
		protocol,
		figure(seconds, 2),
		figure(cpuSeconds, 2),
		bytesText(bytes),
		rounds,
	]);
	const { participants, records, roundTripMs, megabitsPerSecond } = plan;
	const assumed = `${participants} organizations, ${records} records, round trips of ${figure(roundTripMs, 2)} ms, ${figure(megabitsPerSecond)} Mbit/s`;
	return [
		table(
			["PROTOCOL", "SECONDS", "CPU SECONDS", "SENT", "ROUNDS"],
			rows,
			"No protocol can run this job.",
			out.colors.bold,
		),
		...(refused.length === 0 ? [] : [fields(refused.map(([protocol, why]) => [`not ${protocol}`, why]))]),
		fields([
			["estimated for", assumed],
			[
				"the job uses",
				plan.protocol === undefined ? undefined : `${plan.protocol}, ${reasonOf(plan, estimates)}`,
			],
		]),
	].join("\n\n");
}

function reasonOf({ protocol, isChosen }: JobPlan, [quickest, next]: readonly Estimate[]): string {
	if (!isChosen)
		return quickest === undefined || quickest.protocol === protocol
			? "as set in its file"
			: `as set in its file; with protocol: automatic it would use ${quickest.protocol}`;
	if (quickest === undefined || next === undefined) return "the only protocol that can run it";
	return `which needs ${figure((100 * quickest.seconds) / next.seconds, 2)} % of the time of ${next.protocol}`;
}
