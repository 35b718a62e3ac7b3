/** One budget account: its balance, spending, rules and change history. */

import type { ComponentChildren } from "preact";
import { unitNotes, unitText } from "#src/privacy/budget/unitText.ts";
import {
	Chart,
	Confirm,
	Facts,
	Field,
	Loaded,
	Notice,
	Section,
	Stat,
	Table,
	Time,
} from "../../components/index.ts";
import { formatCount, formatDate, formatNumber, formatPercent } from "../../format.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type Balance, changeText, courseOf, endText, epsilonLeft, shareUsed } from "./balances.ts";
import { AccountLink, Accounts, kindText, Spending, Spent, WHEN_CHARGED, WINDOW_DAYS } from "./tables.tsx";

interface OfBudget {
	readonly budget: ResultOf<"budget.show">["budgets"][number];
}

export function AccountDetail({
	balance,
	below,
	withoutEnd,
}: {
	readonly balance: Balance;
	readonly below: readonly Balance[];
	/** Shown when the budget is not forecast to run out. */
	readonly withoutEnd: ComponentChildren;
}) {
	const {
		account,
		kind,
		epsilon,
		delta,
		epsilonSpent = Number.POSITIVE_INFINITY,
		frozen,
		frozenBy,
		unattributed,
	} = balance;
	const notes = unitNotes(balance, formatNumber);
	const shown = useQuery("budget.show", { dataset: account }, WHEN_CHARGED);
	return (
		<>
			{frozen && <Notice tone="warning">Frozen: {frozen}</Notice>}
			{unattributed && (
				<Notice tone="warning">
					This node was restored from a backup, and the jobs on {unattributed.join(", ")} that the backup
					missed count against every budget. Run <code>althing budget missed</code> to list them and to see
					how to assign them to a dataset.
				</Notice>
			)}
			{frozenBy && (
				<Notice tone="warning">
					Frozen by <AccountLink name={frozenBy.account} />
					{frozenBy.reason && `: ${frozenBy.reason}`}
				</Notice>
			)}
			{notes.length > 0 && (
				<Notice tone={balance.byUnit || balance.unit === "mixed" ? "warning" : "neutral"}>
					{notes.join(" ")}
				</Notice>
			)}
			<div class="stats">
				<Stat
					label="Epsilon spent"
					value={formatNumber(epsilonSpent)}
					detail={`of ${formatNumber(epsilon)} ${unitText(balance)}, at delta ${formatNumber(delta)}`}
				/>
				<Stat
					label="Exact results"
					value={formatCount(balance.exactResults)}
					detail="jobs that epsilon does not cover"
				/>
				<Stat
					label="Remaining"
					value={formatNumber(epsilonLeft(balance))}
					detail={`${formatPercent(1 - shareUsed(balance))} of the limit${balance.deliveries ? ", for the newest delivery" : ""}`}
				/>
				{kind === "dataset" && (
					<Stat
						label="Runs out"
						value={endText(balance, Date.now()) ?? withoutEnd}
						detail={`${balance.exhaustedIn ? `limited by ${balance.exhaustedIn}, ` : ""}at the rate of the last ${WINDOW_DAYS} days`}
					/>
				)}
			</div>
			{below.length > 0 && <Accounts title="Subaccounts" balances={below} withoutEnd={withoutEnd} />}
			{balance.deliveries && <Deliveries balance={balance} />}
			<Spending account={account} />
			<Loaded query={shown}>
				{({ budgets: [budget] }) =>
					budget && (
						<>
							<div class="columns">
								{kind === "dataset" && <Course budget={budget} />}
								<Rules budget={budget} />
							</div>
							<Changes budget={budget} />
						</>
					)
				}
			</Loaded>
		</>
	);
}

function Deliveries({ balance: { deliveries = [], epsilon } }: { readonly balance: Balance }) {
	const meters = deliveries.map(({ account, ...spent }) => {
		const name = `Delivery account ${account}`;
		return [name, <Spent key={account} name={name} of={{ epsilon, ...spent }} />];
	});
	return (
		<Section title="Deliveries">
			<Facts facts={Object.fromEntries(meters)} />
		</Section>
	);
}

function Course({ budget }: OfBudget) {
	const course = courseOf(budget);
	const spent = [...course.values()];
	const { account, olderCharges, charges, period } = budget;
	const isCut = olderCharges !== undefined && (charges[0]?.at ?? "") >= period.startedAt;
	return (
		<div class="card">
			<Chart
				title="Epsilon in this period"
				x={{ label: "Time", values: [...course.keys()], isTime: true }}
				series={[
					{ label: "Spent", values: spent },
					{ label: "Current limit", values: spent.map(() => budget.epsilon) },
				]}
				empty="Nothing has been charged in this period."
				fromZero
				stepped
			/>
			{isCut && (
				<p>
					This shows the latest {formatCount(charges.length)} of {formatCount(budget.chargeCount)} charges.
					Run <code>althing budget show {account} --all</code> to list them all.
				</p>
			)}
		</div>
	);
}

function Rules({ budget }: OfBudget) {
	const { parent, period, expiresAt, epsilonDelegated, analysts } = budget;
	const limits = analysts.map(({ analyst, name = analyst, ...limit }) => [
		`Limit for ${name}`,
		<Spent key={analyst} name={name} of={limit} />,
	]);
	return (
		<Section title="Account">
			<Facts
				facts={{
					Kind: kindText(budget),
					[budget.delegated ? "Reserved in" : "Parent"]: parent && <AccountLink name={parent} />,
					Composition:
						budget.composition === "adaptive"
							? "Adaptive: jobs may depend on earlier results"
							: "Planned: all jobs were fixed in advance",
					"Spent under planned composition":
						budget.composition === "adaptive" && formatNumber(budget.epsilonPlanned),
					"Spent in all periods": period.number > 0 && formatNumber(budget.epsilonLifetime),
					"Reserved for subaccounts": epsilonDelegated > 0 && formatNumber(epsilonDelegated),
					"Period started": formatDate(period.startedAt),
					Renews: period.endsAt ? formatDate(period.endsAt) : "Manually, by a privacy officer",
					Expires: expiresAt && formatDate(expiresAt),
					...Object.fromEntries(limits),
				}}
			/>
		</Section>
	);
}

function Changes({ budget: { changes = [] } }: OfBudget) {
	return (
		<Section title="Changes">
			<Table
				label="Changes"
				rows={changes.map((change, place) => ({ ...change, place })).reverse()}
				rowKey={({ place }) => place}
				pageSize={10}
				columns={[
					{ title: "When", cell: ({ at }) => <Time at={at} /> },
					{ title: "By", value: ({ by }) => by.replace(/ \([\w-]+\)$/, "") },
					{ title: "Change", value: ({ change }) => changeText(change) },
				]}
			/>
		</Section>
	);
}

export function ChangeLimit({
	account,
	epsilon,
	delegated,
}: Pick<Balance, "account" | "epsilon" | "delegated">) {
	const setLimit = (limit: number) =>
		delegated
			? call("budget.delegate", { account, epsilon: limit })
			: call("budget.set", { dataset: account, epsilon: limit });
	return (
		<Confirm
			label="Change limit"
			title={`Change the limit of ${account}?`}
			onConfirm={(given) => setLimit(Number(given.epsilon))}
		>
			<Field
				label="Epsilon"
				hint={`The current limit is ${epsilon}. A higher limit weakens the privacy guarantee for each person in the data.`}
			>
				<input name="epsilon" type="number" min="0" step="any" required />
			</Field>
		</Confirm>
	);
}

export function AccountActions({
	balance,
	onNotice,
}: {
	readonly balance: Balance;
	/** Receives what the node has to say after the account is unfrozen. */
	readonly onNotice: (notice: string | undefined) => void;
}) {
	const { account, frozen } = balance;
	if (!may("budget.set")) return null;
	return (
		<>
			<ChangeLimit {...balance} />
			{frozen === undefined ? (
				<Confirm
					label="Freeze"
					kind="danger"
					title={`Freeze ${account}?`}
					onConfirm={({ reason }) => call("budget.freeze", { account, reason })}
				>
					<p>This blocks all charges to the account and its subaccounts, including those of running jobs.</p>
					<Field label="Reason" hint="Shown to members whose jobs are refused because of the freeze.">
						<input name="reason" maxLength={200} required />
					</Field>
				</Confirm>
			) : (
				<Confirm
					label="Unfreeze"
					title={`Unfreeze ${account}?`}
					onConfirm={async () => onNotice((await call("budget.unfreeze", { account })).notice)}
				>
					{frozen && <p>Reason for the freeze: {frozen}</p>}
				</Confirm>
			)}
		</>
	);
}
