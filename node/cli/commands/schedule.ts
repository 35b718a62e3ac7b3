/** `althing schedule`: repeats a job within a yearly privacy budget. */
import { type Command, Option } from "commander";
import { PERIODS } from "../../api/jobs/schedulePeriods.ts";
import type { ScheduleRequest, ScheduleView } from "../../api/jobs/schedules.ts";
import { parsePositive } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { shortId, table, timeText } from "../common/text.ts";
import { ACCEPT_KEYS, reviewKeys } from "../data/keyReport.ts";
import { disclosureBlocks } from "../jobs/disclosureText.ts";

export function registerSchedule(program: Command, bind: Bind): void {
	const schedule = program
		.command("schedule")
		.description("run a job periodically within a yearly privacy budget");

	bind<Omit<ScheduleRequest, "name" | "spec"> & { acceptKeys?: boolean }>(
		schedule
			.command("add <name> <file>")
			.description("submit a job file (YAML) at regular intervals")
			.addOption(
				new Option("--every <period>", "how often to submit the job").choices(PERIODS).makeOptionMandatory(),
			)
			.requiredOption(
				"--yearly-epsilon <number>",
				"maximum total epsilon of the jobs per year",
				parsePositive,
			)
			.option(
				"--yearly-delta <number>",
				"maximum total delta per year (default: enough for all the jobs)",
				parsePositive,
			)
			.option(
				"--start <time>",
				"time of the first job, e.g. 2027-01-05 or 2027-01-05T02:00:00Z (default: now)",
			)
			.option(...ACCEPT_KEYS),
		async (session, [name = "", file = ""], { every, yearlyEpsilon, yearlyDelta, start, acceptKeys }) => {
			const { client, out } = session;
			const { readOpenJobFile } = await import("../jobs/jobFile.ts");
			const spec = await readOpenJobFile(file, client);
			await reviewKeys(session, { spec }, acceptKeys);
			const request = { name, spec, every, yearlyEpsilon, yearlyDelta, start };
			const added = await (await client()).call("schedule.add", request);
			for (const notice of added.notices ?? []) out.note(`warning: ${notice}`);
			out.result(added, (view) =>
				[scheduleText(view, out), ...disclosureBlocks(view.disclosure, out)].join("\n\n"),
			);
		},
	);

	bind(schedule.command("ls").description("list schedules"), async ({ client, out }) => {
		out.result(await (await client()).call("schedule.list", {}), ({ schedules }) =>
			table(
				["NAME", "EVERY", "NEXT", "EPSILON THIS YEAR", "LAST JOB", "PROBLEM"],
				schedules.map(({ name, every, nextAt, committed, yearlyLimit, runs, problem }) => [
					name,
					every,
					timeText(nextAt),
					`${committed.epsilon} of ${yearlyLimit.epsilon}`,
					runs.at(-1)?.state,
					problem?.code,
				]),
				"No schedules.",
				out.colors.bold,
			),
		);
	});

	bind(
		schedule.command("show <name>").description("show a schedule's jobs and its yearly budget"),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("schedule.show", { name }), (view) => scheduleText(view, out));
		},
	);

	bind(
		schedule.command("rm <name>").description("remove a schedule; jobs already submitted keep running"),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("schedule.remove", { name }), () => `Removed ${name}.`);
		},
	);
}

function scheduleText(view: ScheduleView, out: Output): string {
	const { committed, yearlyLimit: limit, problem, missed } = view;
	return [
		`${view.name} submits a job every ${view.every}. The next is due ${timeText(view.nextAt)}.`,
		`In the year ending ${timeText(view.yearEndsAt)}, the schedule has used epsilon ${committed.epsilon} of ${limit.epsilon}, and delta ${committed.delta} of ${limit.delta}.`,
		...(problem ? [`Blocked (${problem.code}): ${problem.message}`] : []),
		...(missed > 0 ? [`Periods without a job: ${missed}.`] : []),
		"",
		table(
			["SUBMITTED", "JOB", "STATE", "EPSILON"],
			view.runs.map(({ submittedAt, job, state, epsilon }) => [
				timeText(submittedAt),
				job && shortId(job),
				state ?? "unknown",
				epsilon,
			]),
			"No jobs yet.",
			out.colors.bold,
		),
	].join("\n");
}
