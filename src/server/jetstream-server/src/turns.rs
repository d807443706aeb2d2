//! [`Turns`]: a queue in which accounts take turns, so that one with many busy streams does not make the others wait for all of them.

use std::collections::{BTreeMap, VecDeque};

/// A line for each account that has something waiting. Any number that is unique to an account names it.
#[derive(Debug)]
pub(crate) struct Turns<T> {
    /// No line is empty.
    lines: BTreeMap<usize, VecDeque<T>>,
    /// Their accounts; the first one is served next.
    order: VecDeque<usize>,
    /// The last line that became empty. Most items wait alone, and would allocate one each.
    spare: VecDeque<T>,
    len: usize,
}

impl<T> Default for Turns<T> {
    fn default() -> Self {
        Self { lines: BTreeMap::new(), order: VecDeque::new(), spare: VecDeque::new(), len: 0 }
    }
}

impl<T> Turns<T> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn push(&mut self, account: usize, item: T) {
        let line = self.lines.entry(account).or_insert_with(|| {
            self.order.push_back(account);
            std::mem::take(&mut self.spare)
        });
        line.push_back(item);
        self.len += 1;
    }

    /// Takes the oldest item of the account whose turn it is.
    pub(crate) fn pop(&mut self) -> Option<T> {
        let account = self.order.pop_front()?;
        let line = self.lines.get_mut(&account)?;
        let item = line.pop_front();
        if line.is_empty() {
            self.spare = self.lines.remove(&account)?;
        } else {
            self.order.push_back(account);
        }
        self.len -= 1;
        item
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_waits_for_one_item_of_each_other_account() {
        let mut turns = Turns::default();
        [(1, "a1"), (1, "a2"), (1, "a3"), (2, "b1"), (3, "c1"), (2, "b2")]
            .into_iter()
            .for_each(|(to, it)| turns.push(to, it));
        assert_eq!((turns.len(), [(); 3].map(|()| turns.pop().unwrap())), (6, ["a1", "b1", "c1"]));
        turns.push(3, "c2");
        assert_eq!(Vec::from_iter(std::iter::from_fn(|| turns.pop())), ["a2", "b2", "c2", "a3"]);
        assert!(turns.is_empty());
    }
}
