/** `althing budget`: shows and manages the accounts of the privacy budget ledger. */

import { type Command, Option } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { EXACT_TEXT } from "#src/audit/statedDisclosure.ts";
import { shortList } from "#src/data/shortList.ts";
import { unitNotes } from "#src/privacy/budget/unitText.ts";
import type { Budget, BudgetAccount } from "../../api/data/budget.ts";
import { listIncompleteReports } from "../../recovery/reportGaps.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { parseDelta, parseInteger, parsePositive, parseTime } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import { confirmOnTerminal, isAttended } from "../common/prompt.ts";
import type { Bind } from "../common/session.ts";
import { figure, peoplesRound, printable, shortId, table, timeText } from "../common/text.ts";
import { beforeUnfreezingText, catchUpText, missedText, unattributedText } from "../operations/missedText.ts";
import { registerBudgetProof } from "./budgetProof.ts";
import { registerBudgetReview } from "./budgetReview.ts";

const KINDS = ["federation", "organization", "unit", "dataset", "job"] as const;
const LATEST_JOBS = 20;
const DELTA_HELP = "delta of the privacy budget, e.g. 1e-6";
const LEGEND = [
	"",
	"SPENT is the value that counts against the limit. It differs from the jobs' epsilons, because the budget has its own delta and accounting.",
	"PLANNED does not count against the limit. It is an upper bound on the epsilon of all jobs since the last renewal, and holds only if every job was chosen before anyone saw a result.",
	"The list of all datasets can show a higher PLANNED than `althing budget show ACCOUNT`, which uses a slower and more precise method. Use that command to compare accounts or nodes.",
];

export function registerBudget(program: Command, bind: Bind): void {
	const budget = program.command("budget").description("manage this organization's privacy budgets");

	bind<{ charges?: true; all?: true }>(
		budget
			.command("show [account]")
			.description("show limits and spending for one account or for all datasets")
			.option("--charges", "list the account's individual charges instead of its latest jobs")
			.addOption(
				new Option("--all", "list all charges, instead of the latest 1,000").implies({ charges: true }),
			),
		async ({ client, out }, [dataset], { charges, all }) => {
			if (charges && dataset === undefined)
				throw new AlthingError(
					"usage.invalid",
					"--charges requires an account. `althing budget tree` lists them.",
				);

			const node = await client();
			const shown = await node.call("budget.show", { dataset });
			const answer = all
				? { budgets: await Promise.all(shown.budgets.map((one) => withAllCharges(node, one))) }
				: shown;
			const unattributed = await listUnattributed(node, shown.budgets);
			out.result(answer, ({ budgets }) => {
				const overview = [
					budgetTable(budgets, out),
					...(budgets.length === 0 ? [] : LEGEND),
					...unattributed,
				].join("\n");
				const [only] = budgets;
				return dataset === undefined || only === undefined
					? overview
					: [overview, about(only), (charges ? chargesText : jobsText)(only, out)].join("\n\n");
			});
		},
	);

	bind(budget.command("tree").description("list all budget accounts as a tree"), async ({ client, out }) => {
		const node = await client();
		const answer = await node.call("budget.tree", {});
		const unattributed = await listUnattributed(node, answer.accounts);
		out.result(answer, ({ accounts, notes = [] }) =>
			[
				withNotes(accountTable(accounts, out), [...describeSharing(accounts), ...notes]),
				...unattributed,
			].join("\n"),
		);
	});

	bind<{ epsilon: number; delta?: number }>(
		withNewLimits(
			budget.command("set <account>").description("set a budget account's epsilon and delta limits"),
		),
		async ({ client, out }, [dataset = ""], { epsilon, delta }) => {
			const limits = await (await client()).call("budget.set", { dataset, epsilon, delta });
			out.result(limits, (value) => budgetTable([value], out));
			for (const job of limits.unaffordableJobs ?? [])
				out.note(
					`Job ${job} no longer fits in the budget, and will wait when the budget runs out. Raise the limit, or abort the job.`,
				);
		},
	);

	registerAccounts(budget, bind);
	registerBudgetReview(budget, bind);
	registerBudgetProof(budget, bind);
}

/** Returns the lines that say which unattributed spending the accounts' figures include. */
async function listUnattributed(node: RpcClient, accounts: readonly BudgetAccount[]): Promise<string[]> {
	const names = accounts.find(({ unattributed }) => unattributed)?.unattributed;
	if (names === undefined) return [];

	const text = await node.call("budget.missed", {}).then(unattributedText, (error: unknown) => {
		if (!hasCode(error, "rpc.forbidden")) throw error;
		return `Because this node was restored from a backup, the jobs that used ${printable(names.join(", "))} count against every budget. A privacy officer can attribute them to the right datasets.`;
	});
	return ["", text];
}

async function withAllCharges(node: RpcClient, { olderCharges, ...budget }: Budget): Promise<Budget> {
	const pages = [budget.charges];
	for (let chargesBefore = olderCharges; chargesBefore !== undefined;) {
		const [page] = (await node.call("budget.show", { dataset: budget.dataset, chargesBefore })).budgets;
		pages.unshift(page?.charges ?? []);
		chargesBefore = page?.olderCharges;
	}
	return { ...budget, charges: pages.flat() };
}

/** Registers the commands that create and change accounts. */
function registerAccounts(budget: Command, bind: Bind): void {
	const changed = (out: Output, account: BudgetAccount) =>
		out.result(account, (value) => accountTable([value], out));

	bind<{
		kind: (typeof KINDS)[number];
		epsilon: number;
		delta: number;
		parent?: string;
		planned?: true;
		disjoint?: true;
		expires?: string;
		renewEvery?: number;
	}>(
		withLimits(
			budget
				.command("open <account>")
				.description("create a budget account; for a job's account, use the job ID as the name")
				.addOption(new Option("--kind <kind>", "kind of account").choices(KINDS).makeOptionMandatory())
				.option("--parent <account>", "parent account"),
		)
			.option(
				"--planned",
				"use tighter privacy accounting, which is valid only if all spending is fixed before the data is first used (dataset and job accounts only)",
			)
			.option("--disjoint", "use parallel composition; valid only if no person appears in two child accounts")
			.option("--expires <time>", "expiration time, e.g. 2027-01-01", parseTime)
			.option("--renew-every <days>", "start a new budget period at this interval", parseInteger),
		async ({ client, out }, [account = ""], options) => {
			const { kind, epsilon, delta, parent, planned, disjoint, expires, renewEvery } = options;
			const opened = await (await client()).call("budget.open", {
				account,
				kind,
				epsilon,
				delta,
				...(parent === undefined ? {} : { parent }),
				composition: planned === true ? "planned" : "adaptive",
				children: disjoint === true ? "disjoint" : "sequential",
				...(expires === undefined ? {} : { expiresAt: expires }),
				...(renewEvery === undefined ? {} : { renewEveryDays: renewEvery }),
			});
			changed(out, opened);
		},
	);

	bind(
		budget
			.command("place <account> <parent>")
			.description("move a budget account, with its spending, to another parent account"),
		async ({ client, out }, [account = "", parent = ""]) => {
			changed(out, await (await client()).call("budget.place", { account, parent }));
		},
	);

	bind<{ epsilon: number; delta?: number }>(
		withNewLimits(
			budget
				.command("delegate <account>")
				.description("reserve part of the parent account's budget for this account"),
		),
		async ({ client, out }, [account = ""], { epsilon, delta }) => {
			changed(out, await (await client()).call("budget.delegate", { account, epsilon, delta }));
		},
	);

	bind<{ epsilon: number; delta?: number }>(
		budget
			.command("transfer <from> <to>")
			.description("transfer privacy budget between two accounts with the same parent")
			.requiredOption("--epsilon <epsilon>", "epsilon to transfer", parsePositive)
			.option("--delta <delta>", "delta to transfer (default: none)", parseDelta),
		async ({ client, out }, [from = "", to = ""], options) => {
			const answer = await (await client()).call("budget.transfer", { from, to, ...options });
			out.result(answer, ({ accounts }) => accountTable(accounts, out));
		},
	);

	bind<{ reason?: string }>(
		budget
			.command("freeze <account>")
			.description("block further spending from a budget account and its descendants")
			.option("--reason <text>", "reason for the freeze, shown with the account's state"),
		async ({ client, out }, [account = ""], { reason }) => {
			const params = reason === undefined ? { account } : { account, reason };
			changed(out, await (await client()).call("budget.freeze", params));
		},
	);

	bind<{ force?: true }>(
		budget
			.command("unfreeze <account>")
			.description("allow spending from a frozen budget account again")
			.option(
				"--force",
				"after a restore, unfreeze even if a member has not yet reported all jobs since the backup",
			),
		async ({ client, out }, [account = ""], { force }) => {
			const node = await client();
			const seen = isAttended(out) ? await node.call("budget.missed", {}) : undefined;
			const isShown = seen?.frozen.includes(account) === true;
			if (isShown) {
				await out.write(`${missedText(seen, out)}\n\n${beforeUnfreezingText(seen)}\n\n`);
				if (force || (seen.stage === "collected" && listIncompleteReports(seen).length === 0))
					await confirmOnTerminal(out, `Unfreeze ${printable(account)}?`);
			}

			const unfrozen = await node.call("budget.unfreeze", { account, ...(force && { force }) });
			const { missed, notice } = unfrozen;
			const before = missed === undefined || isShown ? "" : `${missedText(missed, out)}\n\n`;
			out.result(unfrozen, () => before + accountTable([unfrozen], out));
			if (notice !== undefined) out.note(notice);
		},
	);

	bind(
		budget
			.command("missed")
			.description(
				"after a restore, show the jobs and charges since the backup, as reported by other members",
			),
		async ({ client, out }) => {
			out.result(await (await client()).call("budget.missed", {}), (view) => catchUpText(view, out));
		},
	);

	bind<{ to?: string; gone?: true; token?: string }>(
		budget
			.command("attribute <missed>")
			.description(
				"after a restore, assign the spending of jobs that ran since the backup to a dataset or token; this cannot be undone",
			)
			.option("--to <dataset>", "local dataset that holds the records that those jobs used")
			.option(
				"--gone",
				"declare that the records those jobs used are in no local dataset and will not be added again",
			)
			.option(
				"--token <name>",
				"access token that submitted the job; pass a job ID instead of a dataset name",
			),
		async ({ client, out }, [missed = ""], { to, gone, token }) => {
			if ([to, gone, token].filter(Boolean).length !== 1)
				throw new AlthingError("usage.invalid", "Give exactly one of --to, --gone and --token.");

			const view = await (await client()).call("budget.attribute", { missed, to, gone, token });
			const done = `The spending on ${printable(missed)} has been attributed. \`althing budget tree\` shows what is left.`;
			out.result(view, () => [done, unattributedText(view)].filter(Boolean).join("\n\n"));
		},
	);

	bind<{ at?: string }>(
		budget
			.command("expire <account>")
			.description("set the time after which nothing can be spent from a budget account")
			.option("--at <time>", "expiration time, e.g. 2027-01-01 (default: now)", parseTime),
		async ({ client, out }, [account = ""], { at = new Date().toISOString() }) => {
			changed(out, await (await client()).call("budget.expire", { account, expiresAt: at }));
		},
	);

	bind(
		budget
			.command("renew <account>")
			.description("start a new budget period; earlier spending still counts toward the lifetime total"),
		async ({ client, out }, [account = ""]) => {
			changed(out, await (await client()).call("budget.renew", { account }));
		},
	);

	bind<{ analyst: string; epsilon?: number }>(
		budget
			.command("limit <account>")
			.description("limit how much one analyst may spend from an account; earlier spending counts")
			.requiredOption("--analyst <name>", "member name, peer ID or token name")
			.option("--epsilon <epsilon>", "the analyst's limit (default: remove the limit)", parsePositive),
		async ({ client, out }, [account = ""], { analyst, epsilon }) => {
			const params = epsilon === undefined ? { account, analyst } : { account, analyst, epsilon };
			changed(out, await (await client()).call("budget.limit", params));
		},
	);
}

function withEpsilon(command: Command): Command {
	return command.requiredOption("--epsilon <epsilon>", "total epsilon to allow, at most 24", parsePositive);
}

function withLimits(command: Command): Command {
	return withEpsilon(command).requiredOption("--delta <delta>", DELTA_HELP, parseDelta);
}

/** For an account that exists, and so has a delta to keep. */
function withNewLimits(command: Command): Command {
	return withEpsilon(command).option("--delta <delta>", `${DELTA_HELP} (default: unchanged)`, parseDelta);
}

function withNotes(text: string, notes: readonly string[]): string {
	return notes.length === 0 ? text : [text, "", ...notes.map((note) => printable(note))].join("\n");
}

function budgetTable(budgets: readonly Budget[], out: Output): string {
	const text = table(
		["DATASET", "EPSILON", "SPENT", "PLANNED", "LEFT", "DELTA", "CHARGES", "EXACT RESULTS", "UNIT"],
		budgets.flatMap((one) => [
			[
				one.dataset,
				one.epsilon,
				figureOr(one.epsilonSpent),
				figureOr(one.epsilonPlanned),
				Number(figure(one.epsilonRemaining)),
				one.delta,
				one.chargeCount,
				one.exactResults,
				one.unit,
			],
			...(one.deliveries ?? []).map(({ account, epsilonSpent, epsilonRemaining }) => [
				`  delivery account ${account}`,
				one.epsilon,
				figureOr(epsilonSpent),
				undefined,
				Number(figure(epsilonRemaining)),
				one.delta,
			]),
		]),
		"No budgets. Set one with althing budget set.",
		out.colors.bold,
	);
	const freezes = budgets.flatMap((one) =>
		freezeTexts(one, true).map((freeze) => `Nothing can be charged to ${one.dataset}. It is ${freeze}`),
	);
	return withNotes(text, [...describeSharing(budgets), ...freezes]);
}

function describeSharing(accounts: readonly BudgetAccount[]): string[] {
	return accounts.flatMap(({ account, sharedBy }) =>
		sharedBy ? `Budget ${account} is shared with these datasets: ${shortList(sharedBy)}.` : [],
	);
}

/** Returns the details of a budget that do not fit in its table row. */
function about(budget: Budget): string {
	const {
		method,
		delta,
		epsilonSpent,
		epsilonPlanned,
		epsilonLifetime,
		period,
		analysts,
		changes = [],
	} = budget;
	const lines = [
		`Spent epsilon ${figure(epsilonSpent) ?? "unbounded"} by ${method} at delta ${delta}${epsilonPlanned === undefined ? "" : `; ${figure(epsilonPlanned)} if every charge was fixed in advance`}; lifetime total ${figure(epsilonLifetime) ?? "unbounded"}.`,
		...unitNotes(budget, figure),
		...(budget.exactResults
			? [
					`Not counted in epsilon: ${budget.exactResults} ${budget.exactResults === 1 ? "job" : "jobs"} with results that are ${EXACT_TEXT}.`,
				]
			: []),
		`Period ${period.number + 1} since ${timeText(period.startedAt)}${period.endsAt === undefined ? "" : `, ends ${timeText(period.endsAt)}`}.`,
		...analysts.map(
			({ analyst, name = analyst, epsilon, epsilonSpent: spent }) =>
				`Analyst ${name}: spent epsilon ${figure(spent) ?? "unbounded"} of ${epsilon} at delta ${delta}.`,
		),
		...(analysts.length === 0
			? []
			: [
					"Privacy accounting is optimized separately for each epsilon limit, so the same charges can add up to different totals for an analyst and for the account.",
				]),
		...changes.map(({ at, by, change }) => `${timeText(at)} ${by}: ${changeText(change)}`),
	];
	return lines.join("\n");
}

/** Formats `freeze {"account":"a","reason":"r"}` as `freeze a, reason r`. */
function changeText(change: string): string {
	const [, type, details = "{}"] = /^(\w+) (\{.*\})$/s.exec(change) ?? [];
	if (type === undefined) return change;
	const { account, ...facts } = JSON.parse(details) as Record<string, unknown>;
	const told = Object.entries(facts).map(
		([name, value]) => `${name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)} ${value}`,
	);
	return printable([[type, account].filter(Boolean).join(" "), ...told].join(", "));
}

function accountTable(accounts: readonly BudgetAccount[], out: Output): string {
	const depths = new Map<string, number>();
	return table(
		[
			"ACCOUNT",
			"KIND",
			"EPSILON",
			"SPENT",
			"DELEGATED",
			"LEFT",
			"DELTA",
			"EXACT RESULTS",
			"COMPOSITION",
			"STATE",
			"UNIT",
		],
		accounts.flatMap((one) => {
			const depth = one.parent === undefined ? 0 : (depths.get(one.parent) ?? -1) + 1;
			depths.set(one.account, depth);
			const own = [
				`${"  ".repeat(depth)}${one.account}`,
				one.kind,
				one.epsilon,
				figureOr(one.epsilonSpent),
				Number(figure(one.epsilonDelegated)),
				Number(figure(one.epsilonRemaining)),
				one.delta,
				one.exactResults,
				one.children === "disjoint" ? "disjoint" : one.composition,
				stateOf(one),
				one.unit,
			];
			const deliveries = (one.deliveries ?? []).map(({ account, epsilonSpent, epsilonRemaining }) => [
				`${"  ".repeat(depth + 1)}${account}`,
				"delivery",
				one.epsilon,
				figureOr(epsilonSpent),
				undefined,
				Number(figure(epsilonRemaining)),
				one.delta,
			]);
			return [own, ...deliveries];
		}),
		"No budgets. Add a dataset, or create an account with althing budget open.",
		out.colors.bold,
	);
}

/** Describes an account's own freeze, and the one that it is under. */
function freezeTexts({ frozen, frozenBy }: BudgetAccount, withReasonAbove: boolean): string[] {
	const because = (reason: string) => (reason === "" ? "" : `: ${reason}`);
	return [
		...(frozen === undefined ? [] : [`frozen${because(frozen)}`]),
		...(frozenBy ? [`frozen by ${frozenBy.account}${withReasonAbove ? because(frozenBy.reason) : ""}`] : []),
	];
}

function stateOf(account: BudgetAccount): string {
	const { expiresAt, delegated, period } = account;
	const states = [
		...freezeTexts(account, false),
		...(expiresAt === undefined
			? []
			: [`${Date.parse(expiresAt) <= Date.now() ? "expired" : "expires"} ${expiresAt}`]),
		...(delegated ? ["delegated"] : []),
		...(period.number === 0 ? [] : [`period ${period.number + 1}`]),
	];
	return states.join(", ") || "open";
}

/** Lists the latest jobs and queries in the order of their last charges. */
function jobsText(budget: Budget, out: Output): string {
	const jobs = [...Map.groupBy(budget.charges.toReversed(), ({ job }) => job).values()]
		.slice(0, LATEST_JOBS)
		.reverse();
	const rows = jobs.map((charges) => {
		const last = charges[0]!;
		return [
			timeText(last.at),
			shortId(last.job),
			charges.length,
			[...new Set(charges.map(({ mechanism }) => mechanism))].join(", "),
			figure(charges.find(({ state }) => state !== "refunded")?.epsilonAfter),
			chargedUnit(last),
		];
	});
	const headers = ["LAST CHARGE", "JOB", "CHARGES", "MECHANISM", "SPENT AFTER", "UNIT"];
	const text = table(headers, rows, "Nothing was charged.", out.colors.bold);
	return text + omissionText(jobs.flat().length, budget);
}

function omissionText(shown: number, { chargeCount }: Budget): string {
	if (shown >= chargeCount) return "";
	return `\nThis covers ${shown} of ${chargeCount} charges. \`--all\` lists all of them, and \`althing budget report\` summarizes them.`;
}

function chargedUnit({ unit, sitesPerPerson }: Budget["charges"][number]): string | undefined {
	return sitesPerPerson === undefined ? unit : `person, ${sitesPerPerson} organizations`;
}

function chargesText(budget: Budget, out: Output): string {
	const text = table(
		["AT", "JOB", "ROUND", "MECHANISM", "PART", "STATE", "SPENT AFTER", "UNIT"],
		budget.charges.map((charge) => [
			timeText(charge.at),
			shortId(charge.job),
			charge.round === undefined ? undefined : peoplesRound({ round: charge.round }),
			charge.mechanism,
			charge.partition,
			charge.state,
			figure(charge.epsilonAfter),
			chargedUnit(charge),
		]),
		"Nothing was charged.",
		out.colors.bold,
	);
	return text + omissionText(budget.charges.length, budget);
}

/** Returns a rounded epsilon, or "unbounded" if no finite bound is proven. */
function figureOr(epsilon: number | undefined): number | string {
	return epsilon === undefined ? "unbounded" : Number(figure(epsilon));
}
