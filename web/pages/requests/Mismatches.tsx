/** How a file differs from a job's schema, with a choice for each doubtful match. */
import type { Mismatch } from "../../../node/api/jobs/fileFit.ts";
import { type Column, Table } from "../../components/index.ts";

const STATUSES: Readonly<Record<Mismatch["status"], string>> = {
	suggested: "The mapping corrects it",
	question: "Left as it is unless you answer",
	warning: "Left as it is",
	blocking: "The file cannot be used like this",
};

interface Props {
	readonly mismatches: readonly Mismatch[];
	/** An empty choice declines all. */
	readonly onAnswer: (id: string, choice: string) => void;
}

export function Mismatches({ mismatches, onAnswer }: Props) {
	const columns: Column<Mismatch>[] = [
		{ title: "Column", value: ({ column }) => column },
		{ title: "Difference", value: ({ message }) => message },
		{ title: "Status", value: ({ status }) => STATUSES[status] },
	];
	const answers: Column<Mismatch> = {
		title: "Your answer",
		cell: ({ id, message, choices }) =>
			choices && (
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
			),
	};
	// Nothing may be accepted unseen, so the table has one page.
	return (
		<Table
			label="Differences of your file"
			rows={mismatches}
			columns={mismatches.some(({ choices }) => choices) ? [...columns, answers] : columns}
			rowKey={({ id }) => id}
			pageSize={Math.max(1, mismatches.length)}
			filterable={false}
		/>
	);
}
