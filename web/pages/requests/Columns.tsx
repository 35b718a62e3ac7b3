/** What the columns that a job reads mean, and how it derives others. */
import { Section, Table } from "../../components/index.ts";
import type { Request } from "./Decision.tsx";

const PAGE_ROWS = 15;

export function Columns({ columns = [], derivedColumns = [] }: Pick<Request, "columns" | "derivedColumns">) {
	if (columns.length === 0) return null;
	return (
		<Section
			title="Columns that the job reads"
			description="The meaning of each column comes from the schema that your organization registered."
		>
			<div class="brief stack">
				<Table
					label="Columns"
					rows={columns}
					rowKey={({ name }) => name}
					pageSize={PAGE_ROWS}
					filterable={columns.length > PAGE_ROWS}
					columns={[
						{ title: "Column", value: ({ name }) => name },
						{
							title: "Meaning",
							value: ({ description }) => description,
							cell: ({ description }) => description ?? <span class="muted">Not described</span>,
						},
						{ title: "Contents", value: ({ holds }) => holds },
					]}
				/>
				{derivedColumns.length > 0 && (
					<>
						<h3>Derived by the requester</h3>
						<dl class="facts">
							{derivedColumns.map(({ name, expression }) => (
								<div key={name}>
									<dt>
										<q>{name}</q>
									</dt>
									<dd>
										<q>{expression}</q>
									</dd>
								</div>
							))}
						</dl>
					</>
				)}
			</div>
		</Section>
	);
}
