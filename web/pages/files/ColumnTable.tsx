/** A file's columns, with a choice of each one's kind and its public bounds or categories. */
import { Table } from "../../components/index.ts";
import type { Answer, Answers, ColumnKind, ProposedColumn } from "./declarations.ts";

const KINDS: Readonly<Record<ColumnKind, string>> = {
	automatic: "Automatic",
	number: "Number",
	date: "Date",
	category: "Category",
	"yes-no": "Yes or no",
	ignored: "Ignored",
};
const DECLARABLE: readonly ColumnKind[] = ["number", "date", "category", "ignored"];

interface Props {
	readonly columns: readonly ProposedColumn[];
	/** Such as "label", by the column's name. These columns cannot be ignored. */
	readonly roles: ReadonlyMap<string | undefined, string>;
	readonly answers: Answers;
	readonly onChange: (answers: Answers) => void;
	/** The columns that the node has refused. */
	readonly invalid: readonly unknown[];
	/** Whether it describes a schema, which has units and may have copied categories. */
	readonly isSchema?: boolean;
}

export function ColumnTable({ columns, roles, answers, onChange, invalid, isSchema }: Props) {
	const findAnswer = ({ name, kind }: ProposedColumn) => ({ kind, ...answers.get(name) });
	const change = (name: string, part: Answer) =>
		onChange(new Map(answers).set(name, { ...answers.get(name), ...part }));

	function renderKind(column: ProposedColumn) {
		const { name } = column;
		const { kind } = findAnswer(column);
		const offered = roles.has(name)
			? DECLARABLE.filter((one) => one === "number" || one === "category")
			: DECLARABLE;
		return (
			<select
				aria-label={`Kind of ${name}`}
				value={kind}
				onChange={(event) =>
					change(name, { kind: event.currentTarget.value as ColumnKind, min: "", max: "" })
				}
			>
				{Array.from(new Set([column.kind, kind, ...offered]), (one) => (
					<option key={one} value={one}>
						{KINDS[one]}
					</option>
				))}
			</select>
		);
	}

	function renderValues(column: ProposedColumn) {
		const { name } = column;
		const answer = findAnswer(column);
		const input = (key: "min" | "max" | "unit" | "categories", title: string, placeholder = title) => (
			<input
				{...(answer.kind === "date" && { type: "date" })}
				class={key}
				aria-label={`${title} of ${name}`}
				aria-invalid={key !== "unit" && invalid.includes(name)}
				placeholder={placeholder}
				disabled={key === "categories" && answer.isCopied}
				value={key === "categories" && answer.isCopied ? "" : (answer[key] ?? "")}
				onInput={(event) => change(name, { [key]: event.currentTarget.value })}
			/>
		);
		if (answer.kind === "number" || answer.kind === "date")
			return (
				<div class="row">
					{input("min", "Minimum")} to {input("max", "Maximum")}
					{isSchema && !roles.has(name) && input("unit", "Unit", column.unit)}
				</div>
			);
		if (answer.kind !== "category") return undefined;
		return (
			<div class="row">
				{input("categories", "Categories", answer.isCopied ? "Copied from the file" : "Separated by commas")}
				{isSchema && (
					<label class="nowrap">
						<input
							type="checkbox"
							checked={answer.isCopied === true}
							onChange={(event) => change(name, { isCopied: event.currentTarget.checked })}
						/>{" "}
						Copy from the file<span class="visually-hidden"> for {name}</span>
					</label>
				)}
			</div>
		);
	}

	return (
		<div class="declarations">
			<Table
				label="Columns of the file"
				rows={columns}
				rowKey={({ name }) => name}
				pageSize={50}
				filterable={columns.length > 20}
				columns={[
					{
						title: "Column",
						value: ({ name }) => name,
						cell: ({ name }) => (
							<>
								<bdi>{name}</bdi> {roles.has(name) && <span class="muted">({roles.get(name)})</span>}
							</>
						),
					},
					{ title: "Kind", cell: renderKind },
					{ title: "Public bounds or categories", cell: renderValues },
				]}
			/>
		</div>
	);
}
