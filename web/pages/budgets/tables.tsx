/** The account and spending tables, shared by the Budgets page and the account pages. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import {
	type Column,
	Loaded,
	Meter,
	Section,
	Status,
	Table,
	Time,
	type Tone,
} from "../../components/index.ts";
import { formatNumber, formatWords } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import {
	type Account,
	type Balance,
	type Expense,
	endText,
	expensesOf,
	type Standing,
	shareUsed,
} from "./balances.ts";

/** Local queries and other officers' changes emit no event, so the page also polls. */
export const WHEN_CHARGED = { on: ["job.round", "job.state"], everyMs: 15_000 };
export const WINDOW_DAYS = 30;
const FIRST_JOBS = 10;

const TONES: Readonly<Record<Standing, Tone>> = {
	open: "good",
	low: "warning",
	used_up: "bad",
	expired: "bad",
	frozen: "bad",
};

export function AccountLink({ name }: { readonly name: string }) {
	return <a href={href(["budgets", name])}>{name}</a>;
}

export function kindText({ kind }: Account): string {
	return kind === "dataset" ? "Dataset" : formatWords(kind);
}

export function StandingOf({ balance: { account, standing, limitedBy } }: { readonly balance: Balance }) {
	return (
		<>
			<Status tone={TONES[standing]}>{formatWords(standing)}</Status>
			{limitedBy !== account && <small class="muted"> by {limitedBy}</small>}
		</>
	);
}

export function Spent(props: {
	readonly name: string;
	readonly of: Pick<Account, "epsilon" | "epsilonSpent"> & { readonly epsilonDelegated?: number };
}) {
	const { epsilon, epsilonSpent = Number.POSITIVE_INFINITY, epsilonDelegated } = props.of;
	const text = `${formatNumber(epsilonSpent)} of ${formatNumber(epsilon)}`;
	return (
		<Meter
			label={`Spent: ${props.name}`}
			value={epsilonSpent}
			max={epsilon}
			pending={epsilonDelegated}
			text={text}
		/>
	);
}

const DELTA_COLUMN: Column<{ readonly delta: number }> = {
	title: "Delta",
	value: (one) => one.delta,
	cell: (one) => formatNumber(one.delta),
	numeric: true,
	secondary: true,
};

const accountColumns = (withoutEnd: ComponentChildren): Column<Balance>[] => [
	{ title: "Account", value: (one) => one.account, cell: (one) => <AccountLink name={one.account} /> },
	{ title: "Kind", value: kindText, secondary: true },
	{ title: "Parent", value: (one) => one.parent, secondary: true },
	{
		title: "Epsilon spent",
		value: (one) => Math.round(100 * shareUsed(one)),
		cell: (one) => <Spent name={one.account} of={one} />,
	},
	DELTA_COLUMN,
	{ title: "Unit", value: (one) => one.unit },
	{ title: "Exact results", value: (one) => one.exactResults, numeric: true },
	{
		title: "Remaining",
		value: (one) => Number(one.epsilonRemaining.toPrecision(3)),
		numeric: true,
		secondary: true,
	},
	{
		title: "Runs out",
		value: (one) => one.exhaustedAt?.slice(0, 10),
		cell: (one) => endText(one, Date.now()) ?? withoutEnd,
		secondary: true,
	},
	{ title: "State", value: (one) => one.standing, cell: (one) => <StandingOf balance={one} /> },
];

export function Accounts({
	title,
	balances,
	withoutEnd,
}: {
	readonly title: string;
	readonly balances: readonly Balance[];
	/** Shown when a budget is not forecast to run out. */
	readonly withoutEnd: ComponentChildren;
}) {
	return (
		<Section
			title={title}
			description={`Forecasts assume the spending rate of the last ${WINDOW_DAYS} days and include the limits of parent accounts.`}
		>
			<Table
				label={title}
				rows={balances}
				columns={accountColumns(withoutEnd)}
				rowKey={(one) => one.account}
				sort={{ by: "Epsilon spent", descending: true }}
				pageSize={15}
				empty="No accounts yet. Each dataset gets one when it is registered."
			/>
		</Section>
	);
}

function epsilonColumn(title: string, part: keyof Expense["epsilons"]): Column<Expense> {
	return {
		title,
		value: ({ epsilons }) => Math.max(0, ...epsilons[part]),
		cell: ({ epsilons }) => epsilons[part].map(formatNumber).join(" and ") || undefined,
		numeric: true,
	};
}

const EXPENSE_COLUMNS: Column<Expense>[] = [
	{ title: "Spent by", value: (one) => one.spender },
	{
		title: "Purpose",
		value: (one) => one.purpose,
		// A charge without a job has an id such as `query-…`.
		cell: ({ job, purpose = job.slice(0, 12) }) =>
			job.includes("-") ? `Local ${purpose}` : <a href={href(["jobs", job])}>{purpose}</a>,
	},
	{ title: "Dataset", value: (one) => one.dataset, cell: (one) => <AccountLink name={one.dataset} /> },
	epsilonColumn("Training", "train"),
	epsilonColumn("Test", "heldOut"),
	DELTA_COLUMN,
	{ title: "Unit", value: (one) => one.unit, secondary: true },
	{ title: "When", value: (one) => one.lastAt, cell: (one) => <Time at={one.lastAt} />, secondary: true },
];

/**
 * Spending of one account and its subaccounts, or of all. Each row runs the tight accountant, so older rows
 * load on request.
 */
export function Spending({ account }: { readonly account?: string }) {
	const [latestJobs, setLatestJobs] = useState(FIRST_JOBS);
	const report = useQuery("budget.report", { account, latestJobs }, WHEN_CHARGED);
	const jobs = report.data && new Set(report.data.rows.map(({ job }) => job)).size;
	// The button stays while more rows load, so that it keeps the focus.
	const mayHaveMore = jobs === undefined ? latestJobs > FIRST_JOBS : jobs === latestJobs;
	return (
		<Section
			title="Spending by job"
			description="The table shows the epsilon that each job spent on the training set and on the test set, computed at the budget’s delta instead of the job’s. An account’s total is computed by privacy composition, not by adding up these values."
			actions={
				mayHaveMore && (
					<button type="button" onClick={() => jobs && setLatestJobs(4 * jobs)}>
						Show earlier
					</button>
				)
			}
		>
			<Loaded query={report}>
				{({ rows }) => (
					<Table
						label="Spending"
						rows={expensesOf(rows)}
						columns={EXPENSE_COLUMNS}
						rowKey={({ dataset, job }) => `${dataset} ${job}`}
						empty="Nothing has been charged."
					/>
				)}
			</Loaded>
		</Section>
	);
}
