/**
 * The audit log's entries, newest first. The node filters and paginates them, so the log can be any length.
 */
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Entry } from "#src/audit/entry.ts";
import { type Column, Field, Loaded, Table } from "../../components/index.ts";
import { formatTime } from "../../format.ts";
import { href, navigate, type Route } from "../../route.ts";
import { useOrganizations, useQuery } from "../../rpc/hooks.ts";
import { useJobLinks } from "../node/parts.tsx";
import { Cover, type Witnessing } from "./Checkpoints.tsx";
import { departureOf, named, summaryOf } from "./entryText.ts";
import { ALL_KINDS, DEPARTURE_KINDS, type Kinds, PAGE_ENTRIES, selectionOf } from "./selection.ts";

interface EntriesProps {
	readonly route: Route;
	readonly witnessing: Witnessing | undefined;
	/** Shows only outbound data. */
	readonly departures?: boolean;
}

export function Entries(props: EntriesProps) {
	const { route, departures } = props;
	const kinds = departures ? DEPARTURE_KINDS : ALL_KINDS;
	const selection = selectionOf(route.query, kinds);
	// Older pages do not change, and a search by dataset or actor may read the whole log.
	const isLive = (selection.to ?? selection.dataset ?? selection.actor) === undefined;
	const found = useQuery("audit.entries", selection, isLive ? { everyMs: 5_000 } : {});
	const columns = useColumns(props);
	const entries = (found.data?.entries ?? []) as Entry[];
	const rows = entries.slice(-PAGE_ENTRIES).reverse();
	const hasOlder = entries.length > PAGE_ENTRIES;
	return (
		<>
			<Filters route={route} kinds={kinds} />
			<Loaded query={found}>
				{() => (
					<Table
						label="Entries"
						rows={rows}
						columns={columns}
						rowKey={({ index }) => index}
						pageSize={PAGE_ENTRIES}
						filterable={false}
						empty="No entries match."
					/>
				)}
			</Loaded>
			<nav class="row end" aria-label="Pages of entries">
				<button type="button" aria-disabled={selection.to === undefined} onClick={() => select(route, {})}>
					Newest
				</button>
				<button
					type="button"
					aria-disabled={!hasOlder}
					onClick={() => hasOlder && select(route, { to: `${rows.at(-1)?.index}` })}
				>
					Older
				</button>
			</nav>
		</>
	);
}

function select({ page, path, query }: Route, changes: Record<string, string>): void {
	const wanted = Object.entries({ ...Object.fromEntries(query), to: "", ...changes });
	navigate(href([page, ...path], Object.fromEntries(wanted.filter(([, value]) => value !== ""))));
}

function Filters({ route, kinds }: { readonly route: Route; readonly kinds: Kinds }) {
	const jobs = useQuery("job.list", {}).data?.jobs ?? [];
	const given = (name: string) => route.query.get(name) ?? "";
	const change = (name: string) => (event: { currentTarget: { value: string } }) =>
		select(route, { [name]: event.currentTarget.value });
	const job = given("job");
	return (
		<div class="fields audit-filters">
			<Field label="Kind">
				<select value={given("kind") || Object.keys(kinds)[0]} onChange={change("kind")}>
					{Object.keys(kinds).map((title) => (
						<option key={title}>{title}</option>
					))}
				</select>
			</Field>
			<Field label="Job">
				<select value={job} onChange={change("job")}>
					<option value="">Any</option>
					{job && !jobs.some(({ id }) => id === job) && <option>{job}</option>}
					{jobs.map(({ id, name }) => (
						<option key={id} value={id}>
							{name} ({id.slice(0, 8)})
						</option>
					))}
				</select>
			</Field>
			<Typed label="Dataset" value={given("dataset")} onChange={change("dataset")} />
			<Typed label="Person or token" value={given("actor")} onChange={change("actor")} />
			<Typed label="Up to" type="date" value={given("until")} onChange={change("until")} />
		</div>
	);
}

/** An input that resets only when the address changes, so that new entries do not discard typed text. */
function Typed(props: {
	readonly label: string;
	readonly type?: "date";
	readonly value: string;
	readonly onChange: (event: { currentTarget: { value: string } }) => void;
}) {
	const input = useRef<HTMLInputElement>(null);
	useLayoutEffect(() => {
		if (input.current && input.current.value !== props.value) input.current.value = props.value;
	}, [props.value]);
	return (
		<Field label={props.label}>
			{props.type === "date" ? (
				<input ref={input} type="date" onChange={props.onChange} />
			) : (
				<input ref={input} placeholder="Any" onChange={props.onChange} />
			)}
		</Field>
	);
}

function useColumns({ witnessing, departures }: EntriesProps): Column<Entry>[] {
	const nameOf = useOrganizations();
	const linkTo = useJobLinks();
	const what: Column<Entry> = {
		title: "Summary",
		cell: (entry) => (
			<div class="sentences">
				{summaryOf(entry, nameOf)}
				<div class="phone-only muted">
					{formatTime(entry.time)} · {departures ? departureOf(entry, nameOf).to : entry.type}
				</div>
			</div>
		),
	};
	const told: Column<Entry>[] = departures
		? [
				what,
				{ title: "To", secondary: true, cell: (entry) => departureOf(entry, nameOf).to },
				{ title: "Size", numeric: true, secondary: true, cell: (entry) => departureOf(entry, nameOf).size },
			]
		: [
				{ title: "Type", secondary: true, cell: ({ type }) => type },
				what,
				{
					title: "Actor",
					secondary: true,
					cell: ({ actor }) => actor && <div class="audit-name">{named(actor, nameOf)}</div>,
				},
			];
	return [
		{ title: "Entry", cell: ({ index }) => <a href={href(["audit", `${index}`])}>{index}</a> },
		{ title: "Time", secondary: true, cell: ({ time }) => <time class="muted">{formatTime(time)}</time> },
		...told,
		{
			title: "Job or dataset",
			secondary: true,
			cell: ({ job, dataset }) =>
				(job ?? dataset) && <div class="audit-name">{job ? linkTo(job) : dataset}</div>,
		},
		{
			title: "Checkpoint",
			secondary: true,
			cell: ({ index }) => witnessing && <Cover index={index} witnessing={witnessing} />,
		},
	];
}
