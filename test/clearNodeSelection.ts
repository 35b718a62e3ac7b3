/** Runs before each test file. Files share their modules, so a command of one would otherwise select the node for the next. */
import { recordSelection } from "../node/cli/common/commandLine.ts";

recordSelection(undefined);
