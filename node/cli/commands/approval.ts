/** `althing approval`: approves the jobs of a project in advance. */

import { type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { shareText } from "#src/audit/approvalBook.ts";
import type { ApprovalDetail, ApprovalView } from "../../api/jobs/approvals.ts";
import { parseDelta, parseInteger, parsePositive, repeated } from "../common/arguments.ts";
import { takingJobNames } from "../common/names.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, shortId, table, timeText } from "../common/text.ts";

interface GrantOptions {
	readonly like?: string;
	readonly purpose?: string;
	readonly member?: string[];
	readonly dataset?: string;
	readonly columns?: string[];
	readonly allColumns?: boolean;
	readonly technique?: string[];
	readonly epsilon?: number;
	readonly delta?: number;
	readonly exactAnalyses?: number;
	readonly until: string;
}

export function registerApproval(program: Command, bind: Bind): void {
	const approval = program
		.command("approval")
		.alias("approvals")
		.description("approve the jobs of a project in advance");

	takingJobNames(bind, { option: "like" })<GrantOptions>(
		approval
			.command("grant")
			.description(
				"grant a standing approval, which automatically approves matching jobs, including pending ones",
			)
			.option(
				"--purpose <text>",
				"purpose of the project; a job's description must be this text, or start with it and a colon",
			)
			.option("--member <name>", "name or peer ID of a member that may submit jobs; repeatable", repeated)
			.option("--dataset <name>", "the dataset that jobs may use")
			.option("--columns <names>", "the columns that jobs may read, separated by commas", parseNames)
			.addOption(new Option("--all-columns", "let jobs read every column").conflicts("columns"))
			.option("--technique <name>", "kind of job to allow, such as study; repeatable", repeated)
			.option("--epsilon <number>", "maximum total epsilon of the jobs", parsePositive)
			.option("--delta <number>", "maximum total delta of the jobs (default: 0.0001)", parseDelta)
			.option("--exact-analyses <count>", "maximum number of analyses without noise", parseInteger)
			.requiredOption("--until <date>", "last day of validity (UTC), e.g. 2027-12-31")
			.option(
				"--like <job>",
				"copy the purpose, member, dataset, columns and technique from this pending or past job (name or ID)",
			),
		async ({ client, out }, _, options) => {
			const rpc = await client();
			const { like: job, epsilon, delta, exactAnalyses, until } = options;
			const { draft } = job === undefined ? {} : await rpc.call("approval.choices", { job });

			const granted = await rpc.call("approval.grant", {
				purpose: required("--purpose", options.purpose ?? (draft?.purpose || undefined)),
				members: required("--member", options.member ?? draft?.members),
				dataset: required("--dataset", options.dataset ?? draft?.dataset),
				columns: options.allColumns
					? "all"
					: required("--columns or --all-columns", options.columns ?? draft?.columns),
				techniques: required("--technique", options.technique ?? draft?.techniques),
				epsilon,
				delta,
				exactAnalyses,
				until,
			});
			printApproval(granted, out);
		},
	);

	bind<Pick<GrantOptions, "until" | "epsilon" | "delta" | "exactAnalyses">>(
		approval
			.command("renew <approval>")
			.description(
				"grant a new standing approval with the same terms and full limits; the old one stays active until it expires",
			)
			.requiredOption("--until <date>", "last day of validity (UTC), e.g. 2028-12-31")
			.option("--epsilon <number>", "new maximum total epsilon of the jobs", parsePositive)
			.option("--delta <number>", "new maximum total delta of the jobs", parseDelta)
			.option("--exact-analyses <count>", "new maximum number of analyses without noise", parseInteger),
		async ({ client, out }, [id = ""], options) => {
			const rpc = await client();
			const earlier = await rpc.call("approval.show", { approval: id });
			const { purpose, dataset, columns, techniques, limits, state } = earlier;
			if (state === "revoked" || state === "dataset_removed")
				throw new AlthingError(
					"approval.invalid",
					`Approval ${earlier.id} ${state === "revoked" ? "was revoked" : "ended when its dataset was removed"}, so it cannot be renewed. Grant a new one with \`althing approval grant\`.`,
				);

			const granted = await rpc.call("approval.grant", {
				purpose,
				members: earlier.members.map(({ peer }) => peer),
				dataset,
				columns,
				techniques,
				epsilon: options.epsilon ?? limits.epsilon,
				// An approval without an epsilon has no delta to pass on.
				delta: options.delta ?? (limits.epsilon === 0 ? undefined : limits.delta),
				exactAnalyses: options.exactAnalyses ?? limits.exactAnalyses,
				until: options.until,
			});
			printApproval(granted, out);
			if (state === "active")
				out.note(
					`Approval ${earlier.id} also stays active until ${earlier.until}, with ${shareText(earlier.left)} left.`,
				);
		},
	);

	bind(approval.command("ls").description("list standing approvals"), async ({ client, out }) => {
		out.result(await (await client()).call("approval.list", {}), ({ approvals }) =>
			table(
				["APPROVAL", "PURPOSE", "DATASET", "STATE", "UNTIL", "USED", "LEFT"],
				approvals.map((one) => [
					one.id,
					one.purpose,
					one.dataset,
					stateText(one),
					one.until,
					shareText(one.used),
					one.state === "active" ? shareText(one.left) : undefined,
				]),
				"No standing approvals.",
				out.colors.bold,
			),
		);
	});

	bind(
		approval.command("show <approval>").description("show a standing approval and its jobs"),
		async ({ client, out }, [id = ""]) => {
			printApproval(await (await client()).call("approval.show", { approval: id }), out);
		},
	);

	bind(
		approval
			.command("revoke <approval>")
			.description("revoke a standing approval, and abort its unfinished jobs"),
		async ({ client, out }, [id = ""]) => {
			printApproval(await (await client()).call("approval.revoke", { approval: id }), out);
		},
	);
}

function parseNames(text: string, before: readonly string[] = []): string[] {
	return [...before, ...text.split(",").flatMap((name) => name.trim() || [])];
}

function required<Value>(flag: string, value: Value | undefined): Value {
	if (value !== undefined) return value;
	throw new AlthingError("approval.invalid", `A standing approval needs ${flag}.`);
}

function stateText({ state }: ApprovalView): string {
	return state.replace("_", " ");
}

function printApproval(approval: ApprovalDetail, out: Output): void {
	for (const notice of approval.notices) out.note(`warning: ${notice}`);
	out.result(approval, (shown) => approvalText(shown, out));
}

function approvalText(approval: ApprovalDetail, out: Output): string {
	const { columns, limits, used, revokedAt } = approval;
	const terms = fields([
		["approval", `${approval.id} (${stateText(approval)})`],
		["purpose", approval.purpose],
		["members", approval.members.map(({ organization }) => organization).join(", ")],
		["dataset", approval.dataset],
		["columns", columns === "all" ? columns : columns.join(", ") || "none"],
		["techniques", approval.techniques.join(", ")],
		[
			"epsilon",
			limits.epsilon === 0
				? "none"
				: `${used.epsilon} of ${limits.epsilon} used, with delta ${used.delta} of ${limits.delta}`,
		],
		[
			"exact analyses",
			limits.exactAnalyses === 0 ? "none" : `${used.exactAnalyses} of ${limits.exactAnalyses} used`,
		],
		["until", `${approval.until} (UTC)`],
		["granted", `${timeText(approval.grantedAt)} by ${approval.grantedBy}`],
		...(revokedAt === undefined
			? []
			: [["revoked", `${timeText(revokedAt)} by ${approval.revokedBy}`] as const]),
	]);
	const jobs = table(
		["JOB", "NAME", "SUBMITTED BY", "STATE", "SHARE"],
		approval.jobs.map(({ id, name, submitter, state, share }) => [
			shortId(id),
			name,
			submitter,
			state,
			shareText(share),
		]),
		"No jobs yet.",
		out.colors.bold,
	);
	return `${terms}\n\n${jobs}`;
}
