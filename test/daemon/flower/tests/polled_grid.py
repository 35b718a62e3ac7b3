"""The half of a grid through which newer versions of Flower send messages and poll for the replies."""

import uuid


class PolledGrid:
    """A base for a class with `send_and_receive`. A message without a reply counts as not sent."""

    def push_messages(self, messages):
        for one in messages:
            vars(one.metadata)["_message_id"] = str(uuid.uuid4())
        self._replies = self.send_and_receive(messages, timeout=0)
        return [one.metadata.reply_to_message_id for one in self._replies]

    def pull_messages(self, message_ids):
        return self._replies
