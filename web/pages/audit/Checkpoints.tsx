/** The checkpoints of this node's log, and the other members' logs that it witnesses. */
import type { Entry } from "#src/audit/entry.ts";
import { Download, Loaded, Section, Status, Table } from "../../components/index.ts";
import { formatCount, formatTime } from "../../format.ts";
import { href } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useOrganizations, useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";

export type Witnessing = ResultOf<"audit.witnesses">;
export type Verification = Entry<"log.verified">;

/**
 * Returns the number of entries that other members have cosigned; 0 if the policy requires no cosignature.
 */
export function witnessedSize({ logs, required }: Witnessing): number {
	return required === 0 ? 0 : (logs.find(({ self }) => self)?.cosignedSize ?? 0);
}

/** Shows whether a checkpoint covers an entry. */
export function Cover({ index, witnessing }: { readonly index: number; readonly witnessing: Witnessing }) {
	if (witnessing.logs.some(({ self, alarm }) => self && alarm)) return <Status tone="bad">In doubt</Status>;
	if (index < witnessedSize(witnessing)) return <Status tone="good">Witnessed</Status>;
	return <Status tone="neutral">{index < witnessing.signedSize ? "Signed" : "Pending"}</Status>;
}

export function Checkpoints({ verification }: { readonly verification: Verification | undefined }) {
	const found = useQuery("audit.entries", { types: ["log.checkpoint"], limit: 10 }, { everyMs: 10_000 });
	const nameOf = useOrganizations();
	const checkpoint = async () => ({
		name: "checkpoint.txt",
		content: (await call("audit.checkpoint", {})).note,
	});
	const policy = async () => ({ name: "policy.txt", content: (await call("audit.policy", {})).policy });
	const verdict = ({ index }: Entry) => {
		if (verification?.facts.holds === false) return <Status tone="bad">In doubt</Status>;
		return index < (verification?.facts.size ?? 0) ? (
			<Status tone="good">Verified</Status>
		) : (
			<Status tone="neutral">Not yet</Status>
		);
	};
	return (
		<Section
			title="Latest checkpoints"
			description="A checkpoint counts as verified once this node has rehashed its entries and obtained the same root hash."
			actions={
				<>
					<Download file={checkpoint}>Checkpoint</Download>
					<Download file={policy}>Witness policy</Download>
				</>
			}
		>
			<Loaded query={found}>
				{({ entries }) => (
					<Table
						label="Checkpoints"
						rows={(entries as Entry<"log.checkpoint">[]).toReversed()}
						rowKey={({ index }) => index}
						empty="No checkpoints yet."
						columns={[
							{
								title: "Time",
								cell: ({ index, time }) => <a href={href(["audit", `${index}`])}>{formatTime(time)}</a>,
							},
							{ title: "Entries", numeric: true, cell: ({ facts }) => formatCount(facts.size) },
							{
								title: "Root",
								secondary: true,
								cell: ({ facts }) => <code>{facts.root.slice(0, 16)}…</code>,
							},
							{
								title: "Cosigned by",
								secondary: true,
								cell: ({ facts }) => facts.witnesses.map(nameOf).sort().join(", ") || "None",
							},
							{ title: "Verification", cell: verdict },
						]}
					/>
				)}
			</Loaded>
		</Section>
	);
}

export function WitnessedLogs({ logs }: Witnessing) {
	return (
		<Section
			title="Other members' logs"
			description="This node cosigns another member’s checkpoint only if it extends that member’s previous one. This node cannot see the entries in their logs."
		>
			<Table
				label="Witnessed logs"
				rows={logs.filter(({ self }) => !self)}
				rowKey={({ peer }) => peer}
				empty="There are no other members."
				columns={[
					{
						title: "Organization",
						value: ({ organization, member }) => (member ? organization : `${organization} (former member)`),
					},
					{ title: "Entries cosigned", numeric: true, cell: (log) => formatCount(log.cosignedSize) },
					{
						title: "State",
						cell: ({ alarm, cosignedSize }) => {
							if (alarm) return <Status tone="bad">Inconsistent</Status>;
							return cosignedSize > 0 ? (
								<Status tone="good">Consistent</Status>
							) : (
								<Status tone="neutral">Not seen yet</Status>
							);
						},
					},
				]}
			/>
		</Section>
	);
}
