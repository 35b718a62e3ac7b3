/** The Audit log page: all entries, outbound data and checkpoints. */
import {
	Download,
	Failure,
	Loaded,
	Notice,
	Page,
	Section,
	Sentence,
	Stat,
	Tabs,
	Time,
} from "../../components/index.ts";
import { counted, formatCount } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useAction, useQuery } from "../../rpc/hooks.ts";
import {
	Checkpoints,
	type Verification,
	WitnessedLogs,
	type Witnessing,
	witnessedSize,
} from "./Checkpoints.tsx";
import { Entries } from "./Entries.tsx";
import { EntryPage } from "./EntryPage.tsx";

const VIEWS = { entries: "Entries", left: "Outbound data", checkpoints: "Checkpoints" };

export function AuditLog(route: Route) {
	const [first = ""] = route.path;
	if (/^\d+$/.test(first)) return <EntryPage index={Number(first)} />;
	return <Views route={route} view={Object.hasOwn(VIEWS, first) ? first : "entries"} />;
}

function Views({ route, view }: { readonly route: Route; readonly view: string }) {
	const witnessing = useQuery("audit.witnesses", {}, { on: ["audit."], everyMs: 5_000 });
	const last = useQuery(
		"audit.entries",
		{ types: ["log.verified", "backup.restored"], limit: 1 },
		{ everyMs: 60_000 },
	);
	// A verification that predates a restore applied to a different copy of the log.
	const verification = last.data?.entries.find(({ type }) => type === "log.verified") as
		| Verification
		| undefined;
	const verify = useAction(() => call("audit.verify", {}));
	const tabs = Object.entries(VIEWS).map(([name, title]) => ({
		title,
		href: href(["audit", name]),
		isCurrent: name === view,
	}));
	return (
		<Page
			title="Audit log"
			description="A tamper-evident record of this node's actions. Changes to entries that other members have witnessed are detectable."
			actions={
				<button type="button" aria-disabled={verify.isBusy} onClick={() => verify.run()}>
					{verify.isBusy ? "Verifying…" : "Verify now"}
				</button>
			}
		>
			<Failure error={verify.error ?? last.error} />
			<Loaded query={witnessing}>
				{(known) => <Standing witnessing={known} verification={verification} />}
			</Loaded>
			<Tabs label="Views of the audit log" tabs={tabs} />
			{view === "entries" && (
				<div class="card stack">
					<Entries route={route} witnessing={witnessing.data} />
				</div>
			)}
			{view === "left" && (
				<Section
					title={VIEWS.left}
					description="Messages sent for a job appear here within 30 seconds. The list does not include messages about the charter or keys, the initial models of jobs, Prometheus scrapes, or other admin RPC responses."
				>
					<Entries route={route} witnessing={witnessing.data} departures />
				</Section>
			)}
			{view === "checkpoints" && <Checkpoints verification={verification} />}
			{view === "checkpoints" && witnessing.data && <WitnessedLogs {...witnessing.data} />}
		</Page>
	);
}

function Standing(props: {
	readonly witnessing: Witnessing;
	readonly verification: Verification | undefined;
}) {
	const { witnessing, verification } = props;
	const { size, signedSize, required, logs } = witnessing;
	const found = verification?.facts;
	return (
		<>
			{logs.map(
				({ peer, alarm }) =>
					alarm && (
						<Notice key={peer} tone="bad">
							<Sentence text={`${alarm.message} ${alarm.remedy} `} />
							<Download file={() => ({ name: "alarm.json", content: JSON.stringify(alarm) })}>
								Evidence
							</Download>
						</Notice>
					),
			)}
			{found?.holds === false && (
				<Notice tone="bad">
					<Sentence
						text={`The last verification found ${found.flaw}. Run \`althing audit verify\` for details.`}
					/>
				</Notice>
			)}
			<div class="stats">
				<Stat
					label="Entries"
					value={formatCount(size)}
					detail={`${formatCount(signedSize)} signed by this node`}
				/>
				<Stat
					label="Witnessed"
					value={formatCount(witnessedSize(witnessing))}
					detail={
						required === 0
							? "No other member cosigns this log"
							: `By at least ${counted(required, "other member")}`
					}
				/>
				<Stat
					label="Last verification"
					value={
						<span role="status">{found === undefined ? "None yet" : found.holds ? "Intact" : "Failed"}</span>
					}
					detail={
						found && (
							<>
								{counted(found.size, "entry", "entries")}, {counted(found.checkpoints, "checkpoint")},{" "}
								<Time at={verification?.time} />
							</>
						)
					}
				/>
			</div>
		</>
	);
}
