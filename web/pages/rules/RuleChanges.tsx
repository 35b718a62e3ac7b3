/** The table of an amendment's changes, for its proposer and its approvers. */
import { Status, Table } from "../../components/index.ts";
import type { ResultOf } from "../../rpc/types.ts";

interface RuleChangesProps {
	readonly differences: ResultOf<"federation.preview">["differences"];
	/** The accessible name, if a page has several such tables. */
	readonly label?: string | undefined;
}

export function RuleChanges({ differences, label = "Changed rules" }: RuleChangesProps) {
	return (
		<Table
			label={label}
			rows={differences}
			rowKey={({ key }) => key}
			filterable={false}
			empty="No rule changes."
			columns={[
				{ title: "Rule", cell: ({ key }) => key },
				{ title: "In force", cell: ({ before }) => before },
				{ title: "Proposed", cell: ({ after }) => <strong>{after}</strong> },
				{
					title: "Privacy and security",
					cell: ({ risk }) =>
						risk === undefined ? (
							<span class="muted">Not weaker</span>
						) : (
							<>
								<Status tone="bad">Weaker</Status> {risk}
							</>
						),
				},
			]}
		/>
	);
}
