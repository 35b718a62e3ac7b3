/** The audit entries that support a check, loaded a few at a time. */

import { useState } from "preact/hooks";
import { Code, Loaded } from "../../components/index.ts";
import { formatCount, formatTime } from "../../format.ts";
import { call } from "../../rpc/call.ts";
import { useLive } from "../../rpc/hooks.ts";
import { citedCount, citedIndices } from "./citations.ts";
import type { WithNames } from "./names.tsx";

const AT_ONCE = 4;

export function Evidence({
	ranges,
	withNames,
}: {
	readonly withNames: WithNames;
	readonly ranges: Parameters<typeof citedCount>[0];
}) {
	const [page, setPage] = useState(0);
	const total = citedCount(ranges);
	const lastPage = Math.ceil(total / AT_ONCE) - 1;
	const shown = Math.max(0, Math.min(page, lastPage));
	const skipped = shown * AT_ONCE;
	const indices = citedIndices(ranges, skipped, AT_ONCE);
	const read = (signal: AbortSignal) =>
		Promise.all(indices.map((index) => call("audit.show", { index }, signal)));
	const cited = useLive(indices.join(), read, { once: true });
	return (
		<div class="evidence">
			<Loaded query={cited}>
				{(entries) =>
					entries.map(({ entry, leafHash }) => (
						<details key={entry.index}>
							<summary>
								Entry {entry.index} <code>{entry.type}</code>{" "}
								<span class="muted">
									{withNames(
										[formatTime(entry.time), entry.actor, entry.dataset].filter(Boolean).join(" · "),
									)}
								</span>
							</summary>
							<Code>{JSON.stringify({ job: entry.job, ...entry.facts, leafHash }, null, "\t")}</Code>
						</details>
					))
				}
			</Loaded>
			{lastPage > 0 && (
				<div class="row">
					<span class="muted" role="status">
						{skipped + 1}–{skipped + indices.length} of {formatCount(total)} entries
					</span>
					<button type="button" class="quiet" aria-disabled={shown === 0} onClick={() => setPage(shown - 1)}>
						Newer
					</button>
					<button
						type="button"
						class="quiet"
						aria-disabled={shown === lastPage}
						onClick={() => setPage(shown + 1)}
					>
						Older
					</button>
				</div>
			)}
		</div>
	);
}
