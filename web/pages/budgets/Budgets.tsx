/** The Budgets page. `#/budgets/NAME` shows one account. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Confirm, Empty, Failure, Loaded, Notice, Page, Stat, Warnings } from "../../components/index.ts";
import { counted, formatCount, formatTime, MISSING } from "../../format.ts";
import { href, type Route } from "../../route.ts";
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
	const [unfrozen, setUnfrozen] = useState<{ account: string; notice: string | undefined }>();
	const balances = balancesOf(tree.data?.accounts ?? [], ends.data?.accounts ?? [], Date.now());
	const noForecast = <Failure error={tree.error ? undefined : ends.error} />;
	// The forecast loads after the accounts. Until then, a dash would suggest that no budget runs out.
	const withoutEnd = ends.data || ends.error ? MISSING : <span aria-busy="true">Loading…</span>;
	if (name === undefined) {
		return (
			<Page title="Budgets" description="The privacy budget of each dataset, and who has spent it.">
				<JumpedClock />
				{noForecast}
				<Loaded query={tree}>
					{() => (
						<>
							<Headlines balances={balances} withoutEnd={withoutEnd} />
							<Accounts title="Accounts" balances={balances} withoutEnd={withoutEnd} />
							{tree.data?.notes?.map((note) => (
								<p key={note} class="muted">
									{note}
								</p>
							))}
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
			actions={
				balance && (
					<AccountActions balance={balance} onNotice={(notice) => setUnfrozen({ account: name, notice })} />
				)
			}
		>
			{unfrozen?.account === name && unfrozen.notice && <Warnings texts={[unfrozen.notice]} />}
			{noForecast}
			<Loaded query={tree}>
				{() =>
					balance ? (
						<AccountDetail balance={balance} below={below} withoutEnd={withoutEnd} />
					) : (
						<Empty>There is no account with this name.</Empty>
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
				label="Datasets"
				value={formatCount(datasets.length)}
				detail={`${counted(balances.length, "account")} in total`}
			/>
			<Stat label="Running low" value={formatCount(that("low").length)} detail="20% or less remaining" />
			<Stat
				label="Unavailable for jobs"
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
			The node’s clock has jumped from {formatTime(time.trusted)} to {formatTime(time.clock)}. Budgets do not
			renew until a privacy officer confirms the time.{" "}
			{may("budget.confirmClock") && (
				<Confirm
					label="Confirm"
					title={`Is the current time ${formatTime(time.clock)}?`}
					onConfirm={() => call("budget.confirmClock", {})}
				/>
			)}
		</Notice>
	);
}
