/**
 * The Compliance page. `#/compliance/LAW` lists a law's controls, and `#/compliance/LAW/CONTROL` shows one
 * with its evidence.
 */

import {
	type Column,
	Download,
	Empty,
	Loaded,
	Notice,
	Page,
	Section,
	Stat,
	Table,
	Tabs,
} from "../../components/index.ts";
import { formatCount, formatTime, formatWords } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type Control, ControlDetail, type Law, provisionsOf, Verdict } from "./ControlDetail.tsx";

/** States that need action come first. */
const STATES: readonly Control["state"][] = [
	"check_failed",
	"attestation_missing",
	"too_little_evidence",
	"checks_passed",
	"not_applicable",
];

/** The result does not count the checks and attestations of an excluded control. */
function tally<Item>(
	state: Control["state"],
	items: readonly Item[],
	counts: (item: Item) => boolean,
): string | undefined {
	return state === "not_applicable" ? undefined : `${items.filter(counts).length} of ${items.length}`;
}

const COLUMNS: Column<Control>[] = [
	{ title: "Id", value: ({ id }) => id, cell: ({ id }) => <span class="nowrap">{id}</span>, secondary: true },
	{
		title: "Control",
		value: (one) => `${one.title} ${provisionsOf(one)}`,
		cell: (one) => (
			<>
				<a href={href(["compliance", one.law, one.id])}>{one.title}</a>{" "}
				<small class="muted secondary">{provisionsOf(one)}</small>
			</>
		),
	},
	{ title: "State", value: ({ state }) => state, cell: ({ state }) => <Verdict outcome={state} /> },
	{
		title: "Passed",
		cell: ({ state, checks }) => tally(state, checks, (one) => one.outcome === "passed"),
		numeric: true,
		secondary: true,
	},
	{
		title: "Attested",
		cell: ({ state, attestations }) => tally(state, attestations, (one) => one.standing === "valid"),
		numeric: true,
		secondary: true,
	},
];

export function Compliance({ path: [name = "gdpr", id] }: Route) {
	const status = useQuery("compliance.status", {}, { on: ["compliance."] });
	const { laws = [], exactJobs = [], integrity, logSize, asOf } = status.data ?? {};
	const law = laws.find((one) => one.law === name);
	const tampered = integrity?.verified === false && (
		<Notice tone="bad">The audit log failed verification: {integrity.problem}</Notice>
	);
	if (id !== undefined) {
		const control = law?.controls.find((one) => one.id === id);
		return (
			<Page
				key={id}
				title={control?.title ?? id}
				parent={{ title: name.toUpperCase(), href: href(["compliance", name]) }}
				description={
					control && (
						<>
							{id} <Verdict outcome={control.state} />
						</>
					)
				}
			>
				{tampered}
				<Loaded query={status}>
					{() => (control ? <ControlDetail control={control} /> : <Empty>There is no such control.</Empty>)}
				</Loaded>
			</Page>
		);
	}
	const tabs = laws.map(({ law: each, counts }) => ({
		title: each.toUpperCase() + (counts.check_failed > 0 ? ` · ${counts.check_failed} failed` : ""),
		href: href(["compliance", each]),
		isCurrent: each === name,
	}));
	const basis = asOf
		? ` It is based on ${formatCount(logSize)} audit log entries, as of ${formatTime(asOf)}.`
		: "";
	return (
		<Page
			title="Compliance"
			description={`This page provides evidence. It is not a legal assessment.${basis}`}
			actions={law && <Reports law={law.law} />}
		>
			{tampered}
			<Loaded query={status}>
				{() => (
					<>
						<Tabs label="Laws" tabs={tabs} />
						{law ? (
							<Controls key={name} law={law} exactJobs={exactJobs} />
						) : (
							<Empty>There are no controls for this law.</Empty>
						)}
					</>
				)}
			</Loaded>
		</Page>
	);
}

type ExactJobs = ResultOf<"compliance.status">["exactJobs"];

function Controls({ law, exactJobs }: { readonly law: Law; readonly exactJobs: ExactJobs }) {
	const { title, result, lawStatus, counts, controls } = law;
	const rows = controls.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state));
	return (
		<>
			<div class="stats">
				{STATES.map((state) => (
					<Stat
						key={state}
						label={formatWords(state)}
						value={counts[state]}
						detail={`of ${controls.length} controls`}
					/>
				))}
			</div>
			<Section title={title} description={result}>
				<Table label="Controls" rows={rows} columns={COLUMNS} rowKey={({ id }) => id} pageSize={50} />
				<small class="muted">{lawStatus}</small>
			</Section>
			{exactJobs.length > 0 && (
				<Section title="Jobs with exact results">
					{exactJobs.map(({ job, text }) => (
						<p key={job}>
							{text} <a href={href(["jobs", job])}>Open the job</a>
						</p>
					))}
				</Section>
			)}
		</>
	);
}

function Reports({ law }: Pick<Law, "law">) {
	async function report(format: "pdf" | "oscal") {
		const { name, base64 } = await call("compliance.report", { laws: [law], format });
		return { name, content: Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)) };
	}
	return (
		<>
			<Download file={() => report("pdf")}>PDF report</Download>
			<Download file={() => report("oscal")}>OSCAL</Download>
		</>
	);
}
