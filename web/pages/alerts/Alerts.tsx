/** The Alerts page: the node's alerts and their remedies. */
import {
	type Column,
	Confirm,
	Loaded,
	Page,
	Section,
	Sentence,
	Status,
	Table,
	Time,
} from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { href } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { Routes } from "./Routes.tsx";

type Alert = ResultOf<"alert.list">["alerts"][number];

const TONES = { critical: "bad", warning: "warning", info: "neutral" } as const;
const searched = ({ summary, subject = "", rule }: Alert) => `${summary} ${subject} ${rule}`;

const FIRING: Column<Alert>[] = [
	{
		title: "Severity",
		value: ({ severity }) => Object.keys(TONES).indexOf(severity),
		cell: ({ severity }) => <Status tone={TONES[severity]}>{formatWords(severity)}</Status>,
	},
	{ title: "Alert", value: searched, cell: (alert) => <Firing {...alert} /> },
	{
		title: "Since",
		secondary: true,
		value: ({ firedAt }) => firedAt,
		cell: ({ firedAt }) => <Time at={firedAt} />,
	},
];

const RESOLVED: Column<Alert>[] = [
	{ title: "Alert", value: searched, cell: (alert) => <Summary {...alert} /> },
	{ title: "Fired", secondary: true, cell: ({ firedAt }) => <Time at={firedAt} /> },
	{
		title: "Resolved",
		value: ({ resolvedAt }) => resolvedAt,
		cell: ({ resolvedAt }) => <Time at={resolvedAt} />,
	},
];

export function Alerts() {
	const list = useQuery("alert.list", { resolved: true }, { on: ["alert."], everyMs: 30_000 });
	return (
		<Page title="Alerts" description="Problems on this node that need attention.">
			<Loaded query={list}>
				{({ alerts, routes }) => (
					<>
						<Section title="Firing">
							<Table
								label="Firing alerts"
								rows={alerts.filter(({ state }) => state === "firing")}
								columns={FIRING}
								rowKey={({ id }) => id}
								empty="No alerts are firing."
							/>
						</Section>
						<Routes routes={routes} />
						<Section title="Recently resolved">
							<Table
								label="Resolved alerts"
								rows={alerts.filter(({ state }) => state === "resolved")}
								columns={RESOLVED}
								rowKey={({ id }) => id}
								sort={{ by: "Resolved", descending: true }}
								pageSize={10}
								empty="No alerts were resolved recently."
							/>
						</Section>
					</>
				)}
			</Loaded>
		</Page>
	);
}

function Summary({ subject, summary }: Alert) {
	return (
		<div class="sentences">
			{subject && (
				<>
					<strong>{subject}</strong>
					{" · "}
				</>
			)}
			{summary}
		</div>
	);
}

function Firing(alert: Alert) {
	const { id, rule, remedy, entry, resolvable } = alert;
	return (
		<div class="heading">
			<div>
				<Summary {...alert} />
				<div class="muted">
					<Sentence text={remedy} />{" "}
					{entry !== undefined && <a href={href(["audit", `${entry}`])}>Entry {entry}</a>}
					{rule.startsWith("decision.") && <a href={href(["requests"])}>View requests</a>}
				</div>
			</div>
			{resolvable && may("alert.resolve") && (
				<Confirm
					label="Resolve"
					title="Mark this alert as resolved?"
					onConfirm={() => call("alert.resolve", { id })}
				>
					<Summary {...alert} />
					<p>The audit log records who resolved it.</p>
				</Confirm>
			)}
		</div>
	);
}
