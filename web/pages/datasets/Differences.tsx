/** A table of the parts in which members' schemas differ from a reference. */
import { Table } from "../../components/index.ts";
import type { ResultOf } from "../../rpc/types.ts";

type Holder = ResultOf<"data.offers">["datasets"][number]["holders"][number];

interface DifferencesProps {
	/** Whose schema the others are compared with. */
	readonly reference: string;
	readonly members: readonly {
		readonly peer: string;
		readonly organization: string;
		readonly differences?: Holder["differences"] | undefined;
	}[];
}

export function Differences({ reference, members }: DifferencesProps) {
	const rows = members.flatMap(({ peer, organization, differences = [] }) =>
		differences.map((difference) => ({ ...difference, peer, organization })),
	);
	return (
		<Table
			label="Schema differences"
			rows={rows}
			rowKey={({ peer, part }) => `${peer} ${part}`}
			empty="There are no differences between the known schemas."
			columns={[
				{ title: "Member", value: (one) => one.organization },
				{ title: "Part", value: (one) => one.part },
				{ title: "Member’s schema", value: (one) => one.found ?? "absent" },
				{ title: `Schema of ${reference}`, value: (one) => one.expected ?? "absent" },
			]}
		/>
	);
}
