/** The page without a session: the reason, and the ways to sign in. */
import { useEffect, useState } from "preact/hooks";
import { Code, Page } from "../components/index.ts";
import { RpcError } from "../rpc/error.ts";
import { goToProvider, hasProvider } from "./provider.ts";

export function SignedOut({ reason }: { readonly reason: string }) {
	const [isOffered, setIsOffered] = useState(false);
	const [failure, setFailure] = useState<string | undefined>(undefined);
	// If the node is unreachable, the page still shows the command.
	useEffect(() => void hasProvider().then(setIsOffered, () => undefined), []);
	const signIn = () => goToProvider().catch((thrown) => setFailure(RpcError.from(thrown).message));
	return (
		<main class="card signed-out">
			<Page title="Sign in">
				<p role="alert">{failure ?? reason}</p>
				{isOffered && (
					<button type="button" class="primary" onClick={signIn}>
						Sign in with your organization
					</button>
				)}
				<p class="muted">{isOffered ? "Or run" : "Run"} this command to get a new sign-in link:</p>
				<Code>althing dashboard</Code>
			</Page>
		</main>
	);
}
