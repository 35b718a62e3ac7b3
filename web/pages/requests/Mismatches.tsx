/** How a file differs from a job's schema, with a choice for each doubtful match. */
import type { FileFit, Mismatch } from "#node/api/jobs/fileFit.ts";
import { type Column, Table } from "../../components/index.ts";

const STATUSES: Readonly<Record<Mismatch["status"], string>> = {
	suggested: "Corrected by the mapping",
	question: "Needs your answer",
	warning: "Left unchanged",
	blocking: "Prevents use of the file",
};

interface Props {
	readonly fit: FileFit;
	/** An empty choice declines all. */
	readonly onAnswer: (id: string, choice: string) => void;
}

export function Mismatches({ fit: { mismatches, mapping }, onAnswer }: Props) {
	const unused = (mapping.ignore ?? []) as string[];
	// Any unused column may be one that the file seems to lack.
	const listChoices = ({ code, choices = [] }: Mismatch) =>
		code === "absent_column" || code === "missing_column" ? [...new Set([...choices, ...unused])] : choices;
	const columns: Column<Mismatch>[] = [
		{ title: "Column", value: ({ column }) => column },
		{ title: "Difference", value: ({ message }) => message },
		{
			title: "Status",
			value: ({ status }) => STATUSES[status],
			cell: ({ status }) => <span class="nowrap">{STATUSES[status]}</span>,
		},
	];
	const answers: Column<Mismatch> = {
		title: "Your answer",
		cell: (mismatch) => {
			const [{ id, code, message }, choices] = [mismatch, listChoices(mismatch)];
			if (code === "other_range")
				return (
					<button type="button" onClick={() => onAnswer(id, "")}>
						The unit is right
					</button>
				);
			if (choices.length === 0) return undefined;
			return (
				<select
					aria-label={message}
					onChange={({ currentTarget }) => onAnswer(id, choices[currentTarget.selectedIndex - 1] ?? "")}
				>
					<option disabled selected>
						Choose
					</option>
					{choices.map((choice) => (
						<option key={choice}>{choice}</option>
					))}
					<option>None of these</option>
				</select>
			);
		},
	};
	const hasAnswers = mismatches.some((one) => one.code === "other_range" || listChoices(one).length > 0);
	// Nothing may be accepted unseen, so the table has one page.
	return (
		<Table
			label="Differences between your file and the schema"
			rows={mismatches}
			columns={hasAnswers ? [...columns, answers] : columns}
			rowKey={({ id }) => id}
			pageSize={Math.max(1, mismatches.length)}
			filterable={false}
		/>
	);
}
