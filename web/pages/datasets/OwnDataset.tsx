/** What this organization knows about one of its own datasets: its file, its warnings, its budget and its schema's sources. */
import { summarizeSources } from "#src/data/sourceText.ts";
import { Confirm, Facts, Loaded, Section, Table, Time, Warnings } from "../../components/index.ts";
import { formatCount, formatNumber } from "../../format.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may, seesExactValues } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { ChangeLimit } from "../budgets/AccountDetail.tsx";

type Detail = ResultOf<"data.show">;

export function OwnDataset({ name }: { readonly name: string }) {
	const query = useQuery("data.show", { name }, { on: ["data."] });
	return (
		<Loaded query={query}>
			{(dataset) => (
				<>
					<Warnings texts={[...(dataset.warnings ?? []), ...(dataset.fileWarnings ?? [])]} />
					<div class="columns">
						<Records {...dataset} />
						<Budget name={name} />
					</div>
					{dataset.summary && <Cells {...dataset} />}
					<Sources {...dataset} />
				</>
			)}
		</Loaded>
	);
}

function Records({ name, path, rows, heldOutRows, rowsUnit, persons, addedAt, mapped }: Detail) {
	const remove = () => call("data.remove", { name }).then(() => navigate(href(["datasets"])));
	const hasCounts = seesExactValues() && rowsUnit !== "person";
	return (
		<Section
			title="Records"
			actions={
				may("data.remove") && (
					<Confirm label="Remove" kind="danger" title={`Remove the dataset ${name}?`} onConfirm={remove}>
						<p>
							Jobs will no longer be able to use this dataset. The file and the record of its spent budget are
							kept.
						</p>
					</Confirm>
				)
			}
		>
			<Facts
				facts={{
					File: <code>{path}</code>,
					Rows:
						hasCounts &&
						`${formatCount(rows)}, of which ${formatCount(heldOutRows)} are held out for testing`,
					Persons: seesExactValues() && persons !== undefined && formatCount(persons),
					Mapping: mapped && "The file’s column names, units or codes are converted to match the schema",
					Registered: <Time at={addedAt} />,
				}}
			/>
			{may("processing.state") && <a href={href(["registers", "processing"])}>Purpose and legal basis</a>}
		</Section>
	);
}

function Budget({ name }: { readonly name: string }) {
	const query = useQuery("budget.show", {}, { on: ["job.state"] });
	const budgets = query.data?.budgets ?? [];
	const budget =
		budgets.find(({ sharedBy }) => sharedBy?.includes(name)) ??
		budgets.find(({ account }) => account === name);
	return (
		<Section title="Privacy budget" actions={budget && may("budget.set") && <ChangeLimit {...budget} />}>
			<Loaded query={query}>
				{() =>
					budget && (
						<Facts
							facts={{
								Account: <a href={href(["budgets", budget.account])}>{budget.account}</a>,
								Limit: `Epsilon ${formatNumber(budget.epsilon)} at delta ${formatNumber(budget.delta)}`,
								Spent: formatNumber(budget.epsilonSpent),
								"Shared with": budget.sharedBy?.filter((other) => other !== name).join(", ") || undefined,
							}}
						/>
					)
				}
			</Loaded>
		</Section>
	);
}

/** The node has these counts from the registration until it restarts, and gives them only to an admin. */
function Cells({ summary, formats = [] }: Detail) {
	type Row = NonNullable<Detail["summary"]>["columns"][number];
	const count = (title: string, key: "missing" | "unreadable" | "outside" | "converted") => ({
		title,
		numeric: true,
		value: (row: Row) => row[key] ?? 0,
		cell: (row: Row) => formatCount(row[key] ?? 0),
	});
	const byColumn = new Map(formats.map((format) => [format.column, format]));
	function describeFormat({ name }: Row): string | undefined {
		const { decimal, dateFormat, missingValues } = byColumn.get(name) ?? {};
		const traits = [
			decimal && `decimal ${decimal}`,
			dateFormat && `dates as ${dateFormat}`,
			missingValues && `missing: ${missingValues.join(", ")}`,
		];
		return traits.filter(Boolean).join("; ") || undefined;
	}
	return (
		<Section
			title="How the file was read"
			description="These cell counts are exact, and only admins can see them."
		>
			<Table
				label="Cells"
				rows={summary!.columns}
				rowKey={({ name }) => name}
				columns={[
					{ title: "Column", value: ({ name }) => name },
					{ title: "Kind", value: ({ kind }) => kind },
					{ title: "Format", value: describeFormat, secondary: true },
					count("Missing", "missing"),
					count("Unreadable", "unreadable"),
					count("Out of bounds or unlisted", "outside"),
					count("Converted", "converted"),
				]}
			/>
		</Section>
	);
}

/** Members do not exchange the sources. */
function Sources({ sources = [] }: Detail) {
	return (
		<Section title="Sources of this organization's schema">
			<Table
				label="Sources"
				rows={summarizeSources(sources)}
				rowKey={({ origin }) => origin}
				empty="This dataset was registered with a version of Althing that did not record where a schema's values came from."
				columns={[
					{ title: "Source", value: (one) => one.origin },
					{ title: "Fields", value: (one) => one.fields },
				]}
			/>
		</Section>
	);
}
