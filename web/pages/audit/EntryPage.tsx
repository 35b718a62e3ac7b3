/** One audit entry with its fields and its inclusion proof. */
import { Code, Download, Facts, Loaded, Page, Section, Sentence } from "../../components/index.ts";
import { formatTime, MISSING } from "../../format.ts";
import { href } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useOrganizations, useQuery } from "../../rpc/hooks.ts";
import { useJobLinks } from "../node/parts.tsx";
import { Cover } from "./Checkpoints.tsx";
import { factRows, named } from "./entryText.ts";

export function EntryPage({ index }: { readonly index: number }) {
	const shown = useQuery("audit.show", { index });
	const witnessing = useQuery("audit.witnesses", {}, { everyMs: 10_000 }).data;
	const nameOf = useOrganizations();
	const linkTo = useJobLinks();
	const proof = async () => ({
		name: `entry-${index}.tlog-proof`,
		content: (await call("audit.prove", { index })).proof,
	});
	return (
		<Page title={`Entry ${index}`} parent={{ title: "Audit log", href: href(["audit"]) }}>
			<Loaded query={shown}>
				{({ entry, leafHash }) => (
					<>
						<Section
							title={entry.type}
							description="This is the entry as it was recorded. In the log, round numbers start at 0."
						>
							<Facts
								facts={{
									Time: formatTime(entry.time),
									Actor: entry.actor ? named(entry.actor, nameOf) : "This node",
									Job: entry.job && linkTo(entry.job),
									Dataset: entry.dataset,
									...Object.fromEntries(
										factRows(entry.facts, nameOf).map(([name, text]) => [name, text || MISSING]),
									),
								}}
							/>
							<details>
								<summary>JSON</summary>
								<Code>{JSON.stringify(entry, undefined, "\t")}</Code>
							</details>
						</Section>
						<Section
							title="Proof"
							description={
								<Sentence text="The inclusion proof reveals only this entry. Check it offline with `althing audit verify`." />
							}
							actions={<Download file={proof}>Proof</Download>}
						>
							<Facts
								facts={{
									Checkpoint: witnessing && <Cover index={index} witnessing={witnessing} />,
									"Leaf hash": <code>{leafHash}</code>,
								}}
							/>
						</Section>
					</>
				)}
			</Loaded>
		</Page>
	);
}
