/** Short excerpts of other pages for the overview. */

import { type Column, Loaded, Section, Status, Table } from "../../components/index.ts";
import { href } from "../../route.ts";
import { type Query, useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type Balance, balancesOf, shareUsed } from "../budgets/balances.ts";
import { AccountLink, Spent, StandingOf, WHEN_CHARGED } from "../budgets/tables.tsx";
import { NoDatasets } from "../datasets/NoDatasets.tsx";
import { isUnderWay } from "../jobs/JobState.tsx";
import { useJobColumns } from "../jobs/Jobs.tsx";

export const ROWS = 5;

/** Active jobs come first. */
export function LatestJobs({ jobs }: { readonly jobs: Query<ResultOf<"job.list">> }) {
	const columns = useJobColumns();
	return (
		<Section title="Latest jobs" actions={<a href={href(["jobs"])}>All jobs</a>}>
			<Loaded query={jobs}>
				{({ jobs: all }) => (
					<Table
						label="Latest jobs"
						rows={all.toSorted((a, b) => Number(isUnderWay(b)) - Number(isUnderWay(a))).slice(0, ROWS)}
						columns={columns}
						rowKey={({ id }) => id}
						empty="No job has been proposed yet."
					/>
				)}
			</Loaded>
		</Section>
	);
}

const BUDGET_COLUMNS: Column<Balance>[] = [
	{ title: "Dataset", cell: ({ account }) => <AccountLink name={account} /> },
	{ title: "Epsilon spent", cell: (balance) => <Spent name={balance.account} of={balance} /> },
	{ title: "State", cell: (balance) => <StandingOf balance={balance} /> },
];

export function FullestBudgets() {
	const tree = useQuery("budget.tree", {}, WHEN_CHARGED);
	return (
		<Section title="Most used budgets" actions={<a href={href(["budgets"])}>All budgets</a>}>
			<Loaded query={tree}>
				{({ accounts }) => (
					<Table
						label="Most used budgets"
						rows={balancesOf(accounts, [], Date.now())
							.filter(({ kind }) => kind === "dataset")
							.sort((a, b) => shareUsed(b) - shareUsed(a))
							.slice(0, ROWS)}
						columns={BUDGET_COLUMNS}
						rowKey={({ account }) => account}
						empty={<NoDatasets />}
					/>
				)}
			</Loaded>
		</Section>
	);
}

type Federation = ResultOf<"federation.show">;

const MEMBER_COLUMNS: Column<Federation["members"][number]>[] = [
	{ title: "Organization", value: ({ organization }) => organization },
	{
		title: "Connection",
		cell: ({ self, connected }) => {
			if (self) return <Status tone="neutral">This node</Status>;
			return connected ? <Status tone="good">Connected</Status> : <Status tone="bad">Unreachable</Status>;
		},
	},
];

/** Unreachable members come first. */
export function Members({ federation }: { readonly federation: Query<Federation> }) {
	return (
		<Section title="Members">
			<Loaded query={federation}>
				{({ members }) => (
					<Table
						label="Members"
						rows={members.toSorted((a, b) => Number(a.connected) - Number(b.connected))}
						columns={MEMBER_COLUMNS}
						rowKey={({ peer }) => peer}
						pageSize={ROWS}
					/>
				)}
			</Loaded>
		</Section>
	);
}
