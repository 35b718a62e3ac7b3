/** Shows how a job awaiting approval would parse this organization's keys. */
import { Facts, Loaded, Notice, Section, Table } from "../../components/index.ts";
import { formatCount } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";

/** Renders nothing for a job that compares no keys on this node. */
export function KeyReport({ job }: { readonly job: string }) {
	const query = useQuery("job.keys", { job }, { once: true });
	const keys = query.data?.keys;
	if (query.data && !keys) return null;
	const shapes =
		keys?.fields.flatMap(({ name, shapes }) => shapes.map((shape) => ({ name, ...shape }))) ?? [];
	return (
		<Section
			title="How your keys are read"
			description="Records can be matched only if their keys are readable. This report is not sent to other members."
		>
			<Loaded query={query}>
				{() =>
					keys && (
						<>
							{!keys.isUsable && (
								<Notice tone="bad">
									Nearly all keys, or nearly all values of one field, cannot be read. Correct the file, or
									refuse the job.
								</Notice>
							)}
							{keys.warnings.map(({ message }) => (
								<Notice key={message} tone="warning">
									{message}
								</Notice>
							))}
							<Facts
								facts={{
									Readable: `${formatCount(keys.readable)} of ${formatCount(keys.records)}`,
									Missing: formatCount(keys.missing),
									Shortened: formatCount(keys.shortened),
									Unreadable: formatCount(keys.unreadable),
									"Merged with another key": `${keys.mergedAmong === undefined ? "" : "at least "}${formatCount(keys.merged)}`,
								}}
							/>
							<Table
								label="Key formats"
								rows={shapes}
								rowKey={(shape) => shapes.indexOf(shape)}
								pageSize={10}
								columns={[
									{ title: "Field", value: ({ name }) => name },
									{ title: "Records", value: ({ records }) => records, numeric: true },
									{ title: "Format in the file", value: ({ written }) => written },
									{ title: "Read as", value: ({ read, outcome }) => read ?? `(${outcome})` },
								]}
							/>
						</>
					)
				}
			</Loaded>
		</Section>
	);
}
