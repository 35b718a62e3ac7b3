/** File downloads. A plain link to the node would not carry the session token. */
import type { ComponentChildren } from "preact";
import { send } from "../rpc/call.ts";
import { useAction } from "../rpc/hooks.ts";
import { Failure } from "./states.tsx";

interface SavedFile {
	readonly name: string;
	readonly content: BlobPart;
}

/** How long the content is kept. The browser reads it some time after the click. */
const KEEP_MS = 60_000;

/** Fetches a file by the path that `model.export` returned. */
export async function fetchFile(path: string): Promise<Blob> {
	return (await send(path)).blob();
}

/** A button that creates or fetches files and saves them. */
export function Download(props: {
	readonly file: () => SavedFile | Promise<SavedFile | SavedFile[]>;
	readonly disabled?: boolean;
	readonly children: ComponentChildren;
}) {
	const action = useAction(async () => [await props.file()].flat().forEach(saveFile));
	return (
		<>
			<button
				type="button"
				disabled={props.disabled}
				aria-disabled={action.isBusy}
				onClick={() => action.run()}
			>
				<svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
					<path d="M8 2v8M4.5 7L8 10.5 11.5 7M3 13.5h10" />
				</svg>
				{props.children}
			</button>
			<Failure error={action.error} />
		</>
	);
}

export function saveFile({ name, content }: SavedFile): void {
	// Use a type that browsers never render, because a blob URL has the dashboard's origin.
	const url = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
	Object.assign(document.createElement("a"), { href: url, download: name }).click();
	setTimeout(() => URL.revokeObjectURL(url), KEEP_MS);
}
