/** All privacy accounts; `#/budgets/NAME` is one of them. */
import type { ComponentChildren } from "preact";
import { Confirm, Empty, Failure, Loaded, Notice, Page, Stat } from "../../components/index.ts";
import { counted, formatCount, formatTime, MISSING } from "../../format.ts";
import { href, type Route } from "../../frame/route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { AccountActions, AccountDetail } from "./AccountDetail.tsx";
import { type Balance, balancesOf, endText, runsOut, type Standing } from "./balances.ts";
import { Accounts, Spending, StandingOf, WHEN_CHARGED, WINDOW_DAYS } from "./tables.tsx";

export function Budgets({ path: [name] }: Route) {
	const tree = useQuery("budget.tree", {}, WHEN_CHARGED);
	const ends = useQuery(
		"privacy.exhaustion",
		{ windowDays: WINDOW_DAYS },
		{ on: ["job.state"], everyMs: 60_000 },
	);
	const balances = balancesOf(tree.data?.accounts ?? [], ends.data?.accounts ?? [], Date.now());
	const noForecast = <Failure error={tree.error ? undefined : ends.error} />;
	// The forecast comes after the accounts. Until then a dash would say that no budget runs out.
	const withoutEnd = ends.data || ends.error ? MISSING : <span aria-busy="true">Loading…</span>;
	if (name === undefined) {
		return (
			<Page title="Budgets" description="How much privacy loss each data set may bear, and who has used it.">
				<JumpedClock />
				{noForecast}
				<Loaded query={tree}>
					{() => (
						<>
							<Headlines balances={balances} withoutEnd={withoutEnd} />
							<Accounts title="Accounts" balances={balances} withoutEnd={withoutEnd} />
							<Spending />
						</>
					)}
				</Loaded>
			</Page>
		);
	}
	const balance = balances.find(({ account }) => account === name);
	const below = balances.filter(({ parent }) => parent === name);
	return (
		<Page
			key={name}
			title={name}
			parent={{ title: "Budgets", href: href(["budgets"]) }}
			description={balance && <StandingOf balance={balance} />}
			actions={balance && <AccountActions balance={balance} />}
		>
			{noForecast}
			<Loaded query={tree}>
				{() =>
					balance ? (
						<AccountDetail balance={balance} below={below} withoutEnd={withoutEnd} />
					) : (
						<Empty>There is no account of this name.</Empty>
					)
				}
			</Loaded>
		</Page>
	);
}

function Headlines({
	balances,
	withoutEnd,
}: {
	readonly balances: readonly Balance[];
	readonly withoutEnd: ComponentChildren;
}) {
	const datasets = balances.filter(({ kind }) => kind === "dataset");
	const that = (...standings: Standing[]) => datasets.filter(({ standing }) => standings.includes(standing));
	const [next] = that("open", "low")
		.filter(runsOut)
		.sort((a, b) => (a.exhaustedAt! < b.exhaustedAt! ? -1 : 1));
	return (
		<div class="stats">
			<Stat
				label="Data sets"
				value={formatCount(datasets.length)}
				detail={`${counted(balances.length, "account")} in all`}
			/>
			<Stat label="Running low" value={formatCount(that("low").length)} detail="a fifth or less is left" />
			<Stat
				label="Closed to jobs"
				value={formatCount(that("used_up", "frozen", "expired").length)}
				detail="used up, frozen or expired"
			/>
			<Stat
				label="Next to run out"
				value={next ? endText(next, Date.now()) : withoutEnd}
				detail={next?.account}
				href={next && href(["budgets", next.account])}
			/>
		</div>
	);
}

function JumpedClock() {
	const time = useQuery("budget.clock", {}).data;
	if (!time?.jumped) return null;
	return (
		<Notice tone="warning">
			The node’s clock has jumped from {formatTime(time.trusted)} to {formatTime(time.clock)}. No budget is
			renewed until an officer confirms it.{" "}
			{may("budget.confirmClock") && (
				<Confirm
					label="Confirm"
					title={`Is it ${formatTime(time.clock)}?`}
					onConfirm={() => call("budget.confirmClock", {})}
				/>
			)}
		</Notice>
	);
}
