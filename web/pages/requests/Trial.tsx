/** Shows what the trial of an exact study on this organization's records found. */
import { Notice, Sentence } from "../../components/index.ts";
import type { ResultOf } from "../../rpc/types.ts";

const TONES = { clear: "neutral", flagged: "bad", running: "warning" } as const;

export function Trial({ state, summary, findings }: NonNullable<ResultOf<"inbox.show">["trial"]>) {
	return (
		<Notice tone={TONES[state]}>
			{state === "clear" ? summary : <strong>{summary}</strong>}
			{findings.length > 0 && (
				<ul>
					{findings.map((finding) => (
						<li key={finding}>
							<Sentence text={finding} />
						</li>
					))}
				</ul>
			)}
		</Notice>
	);
}
